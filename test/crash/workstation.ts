// A workstation with faults. It drives a run in its own process over real SSH, and faults strike at points of it. This
// file holds the faults that cannot be caused from outside at an exact point; no flag of evha can do that.

import { readFileSync } from 'node:fs'
import { failureOf } from '../../src/base/errors.ts'
import { audited } from '../../src/remote/audit.ts'
import { retrying } from '../../src/remote/retry.ts'
import { sshRoute } from '../../src/remote/ssh/route.ts'
import { openSsh } from '../../src/remote/ssh/ssh.ts'
import type { DriveOptions } from '../../src/run/api.ts'
import { adoptRun } from '../../src/run/drive/adopt.ts'
import { abortRun, resumeRun, rollbackRun, startRun } from '../../src/run/drive/drive.ts'
import { silentObserver } from '../../src/run/observer.ts'
import { bootstrap } from '../../src/run/procedures/bootstrap.ts'
import { drill } from '../../src/run/procedures/drill.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import { recover } from '../../src/run/procedures/recover.ts'
import { repair } from '../../src/run/procedures/repair.ts'
import { replace } from '../../src/run/procedures/replace.ts'
import { restart } from '../../src/run/procedures/restart.ts'
import { realWorld } from '../../src/run/world.ts'
import { asked } from '../sim/later.ts'
import { Befalling } from './befalling.ts'
import type { Plan } from './plan.ts'
import { struckDisk } from './struck-disk.ts'
import { struckDoor } from './struck-door.ts'

const plan = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')) as Plan
const befalling = new Befalling(plan)
struckDisk(befalling)

const options: DriveOptions = {
  stateDir: plan.stateDir,
  confirms: new Map(plan.confirms.map((gate) => [gate, plan.chain])),
  approver: { ask: () => Promise.resolve(plan.answer) },
  observer: { ...silentObserver, entered: ({ path }) => befalling.enters(path) },
  world: {
    ...realWorld,
    openHosts: ({ nodes }, note) =>
      Promise.all(
        nodes.map(async (spec) => {
          const ssh = openSsh(await sshRoute(spec.ssh, { name: spec.name }))
          return { spec, remote: retrying(audited(struckDoor(ssh, befalling), note)) }
        }),
      ),
  },
  stopNow: new AbortController().signal,
  stopSoon: () => false,
}

const verbs = {
  migrate: () => startRun(migration, plan.runbook, options),
  bootstrap: () => startRun(bootstrap, plan.runbook, options),
  restart: () => startRun(restart, plan.runbook, { ...options, asked: asked.restart }),
  drill: () => startRun(drill, plan.runbook, { ...options, asked: asked.drill }),
  repair: () => startRun(repair, plan.runbook, { ...options, asked: asked.repair }),
  recover: () => startRun(recover, plan.runbook, { ...options, asked: { runbook: plan.runbook } }),
  replace: () => startRun(replace, plan.runbook, options),
  resume: () => resumeRun(plan.run, options),
  adopt: () => adoptRun(plan.runbook, plan.run, options),
  abort: () => abortRun(plan.run, options),
  rollback: () => rollbackRun(plan.run, options),
}
const said = await verbs[plan.verb]().then(
  ({ outcome, failure }) => `${outcome}${failure === null ? '' : `: ${failure.message}`}`,
  (thrown: unknown) => `refused: ${failureOf(thrown).message}`,
)
await befalling.settled()
// As in evha itself, running work ends with the process.
process.stdout.write(`${said}${befalling.told}\n`, () => process.exit(0))
