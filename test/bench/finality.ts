// Whether blocks become final again: `script/bench finality`. Three hosts behind a slow DA, three transactions a second through
// evha's proxy, and a full node that nobody touches. Each part has new hosts, and the first miss ends the bench.

import { mkdirSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { releasedEvha, releases } from '../embedded/released-evha.ts'
import { type Hosts, hostsOf, startHosts, type Wish } from '../hosts/hosts.ts'
import { withRoute } from '../hosts/users.ts'
import { Random } from '../sim/random.ts'
import { includesHead } from '../site/blocks.ts'
import { withLogs } from '../site/keep-logs.ts'
import { migrates } from '../site/operator.ts'
import { builtEvha } from './built-evha.ts'
import { intake } from './faults-old.ts'
import { emptyAccounts, rebootLeaders } from './finality-access.ts'
import { strikeLeaders } from './finality-faults.ts'
import { killBesideLateDa } from './finality-late.ts'
import { changeLeaders, thereAndBackAndThere } from './finality-planned.ts'
import { restoreBesideLaggingDa } from './finality-restore.ts'
import { Miss, Scene } from './finality-scene.ts'
import { goBack, healCrashed, migrateAgainAndAgain, rehearse } from './finality-single.ts'
import { healStuck, strikeUntilStuck } from './finality-stuck.ts'
import { layFullNode } from './full-node.ts'

const { values } = parseArgs({
  options: {
    faults: { type: 'string' },
    late: { type: 'string' },
    planned: { type: 'string' },
    returns: { type: 'string' },
    migrations: { type: 'string' },
    rehearsal: { type: 'boolean', default: false },
    crashed: { type: 'boolean', default: false },
    reboots: { type: 'string' },
    accounts: { type: 'boolean', default: false },
    restore: { type: 'boolean', default: false },
    frozen: { type: 'boolean', default: false },
    stuck: { type: 'boolean', default: false },
    websocket: { type: 'boolean', default: false },
    evha: { type: 'string' },
    seed: { type: 'string', default: '1' },
    keep: { type: 'boolean', default: false },
    on: { type: 'string' },
  },
})
for (const name of ['faults', 'late', 'planned', 'reboots', 'returns', 'migrations', 'seed'] as const)
  if (!/^\d+$/.test(values[name] ?? '0')) throw new Error(`--${name} is a whole number`)
const {
  late,
  planned,
  reboots,
  returns,
  migrations,
  crashed,
  rehearsal,
  accounts,
  restore,
  stuck,
  on: keptDir,
} = values
const hasPart =
  (planned ?? late ?? reboots ?? returns ?? migrations) !== undefined ||
  crashed ||
  rehearsal ||
  accounts ||
  restore ||
  stuck
const faults = values.faults ?? (hasPart ? undefined : '40')
const random = new Random(Number(values.seed))
const slowDa = { hasWebSockets: values.websocket, dataLateMs: 0, readLateMs: 0, frozenAt: 0, emptyFor: [] }
const wishFor = (main: string): Wish => ({ intake, slowDa, evhaMs: 900_000, main })

/** Hosts that were kept have had all but the `work`. */
interface Part {
  readonly beforeUsers?: (hosts: Hosts) => Promise<void>
  readonly setUp?: (scene: Scene) => Promise<void>
  readonly work: (scene: Scene) => Promise<void>
}

async function part(main: string, { beforeUsers, setUp, work }: Part): Promise<void> {
  const [hosts, down] =
    keptDir === undefined ? await startHosts(3, wishFor(main)) : [hostsOf(3, keptDir, wishFor(main))]
  process.stderr.write(`the hosts are in ${hosts.dir}; runbook and runs are in ${hosts.stateDir}\n`)
  let scene: Scene | undefined
  try {
    if (keptDir === undefined) {
      await layFullNode(hosts, '/polling')
      await withRoute(hosts)
      await beforeUsers?.(hosts)
    }
    scene = new Scene(hosts)
    await scene.da.set(slowDa)
    await (keptDir === undefined ? setUp?.(scene) : scene.forgetEarlierRun())
    await work(scene)
  } catch (thrown) {
    throw await withLogs(thrown, hosts)
  } finally {
    scene?.users.stop()
    if (!values.keep) await down?.()
  }
}

/** With empty blocks, because under load the cutover of 0.4.0 may stop finality before the first fault. */
const beforeUsers = (hosts: Hosts) => migrates(hosts).then(() => includesHead(hosts))

const reports = process.env['EVHA_BENCH_REPORTS']
if (reports !== undefined) mkdirSync(reports, { recursive: true })
const { main, remove } = values.evha === undefined ? builtEvha() : await releasedEvha(values.evha)
try {
  if (faults !== undefined)
    await part(main, { beforeUsers, work: (scene) => strikeLeaders(scene, Number(faults), random) })
  if (late !== undefined)
    await part(main, { beforeUsers, work: (scene) => killBesideLateDa(scene, Number(late), random) })
  if (planned !== undefined)
    await part(main, { setUp: thereAndBackAndThere, work: (scene) => changeLeaders(scene, Number(planned)) })
  if (returns !== undefined) await part(main, { work: (scene) => goBack(scene, Number(returns)) })
  if (migrations !== undefined)
    await part(main, { work: (scene) => migrateAgainAndAgain(scene, Number(migrations)) })
  if (rehearsal) await part(main, { work: rehearse })
  if (crashed) await part(main, { work: healCrashed })
  if (reboots !== undefined)
    await part(main, { beforeUsers, work: (scene) => rebootLeaders(scene, Number(reboots)) })
  if (accounts) await part(main, { beforeUsers, work: emptyAccounts })
  if (restore)
    await part(main, { beforeUsers, work: (scene) => restoreBesideLaggingDa(scene, values.frozen) })
  if (stuck) {
    const old = await releasedEvha(releases.fifth)
    await part(old.main, {
      beforeUsers,
      setUp: (scene) => strikeUntilStuck(scene, random),
      work: (scene) => healStuck(scene, hostsOf(3, scene.hosts.stateDir, wishFor(main))),
    }).finally(old.remove)
  }
} catch (thrown) {
  if (!(thrown instanceof Miss)) throw thrown
  process.stderr.write(`missed: ${thrown.message}\n`)
  process.exitCode = 1
} finally {
  remove()
}
// Users' requests to a chain that is down would wait for minutes.
process.exit()
