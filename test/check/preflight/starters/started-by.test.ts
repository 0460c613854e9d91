// Real processes below real starters. Only the control group and systemd's answer are made up.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { Command } from '../../../../src/base/command.ts'
import { refuseWithoutUnit, unitForProcess } from '../../../../src/check/preflight/starters/no-unit.ts'
import { attachmentOf } from '../../../../src/operate/attach/process.ts'
import type { NamedHost } from '../../../../src/operate/init/init-hosts.ts'
import type { StepContext } from '../../../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../../../host/locally.ts'

const session = '0::/user.slice/user-1000.slice/session-3.scope'
const system = '0::/system.slice/seq.service'
const ofUser = '0::/user.slice/user-1000.slice/user@1000.service/app.slice/seq.service'

/**
 * Starts a node below a starter. A `script` is run by bash; a `program` is an executable of its own name. Both are typed
 * at a prompt, so that the test's own processes do not count.
 */
async function started(kind: 'script' | 'program', name: string, cgroup: string) {
  const dir = scratch()
  const spec = nodeIn(dir)
  mkdirSync(`${dir}/bin`)
  copyFileSync('/bin/sh', spec.binary)
  writeFileSync(`${dir}/start`, `echo "$$ $PPID" > pids.new; mv pids.new pids; read -r _ <&3`)
  const node = `${spec.binary} start --home ${spec.home}; :`
  if (kind === 'script') writeFileSync(`${dir}/${name}`, `#!/bin/bash\n${node}\n`, { mode: 0o755 })
  else copyFileSync('/bin/sh', `${dir}/${name}`)
  const prompt = spawn('sh', { cwd: dir, stdio: ['pipe', 'ignore', 'ignore', 'pipe'] })
  prompt.stdin?.end(`'./${name}' -c '${node}'; :\n`)
  onTestFinished(async () => {
    const ended = once(prompt, 'exit')
    prompt.stdio[3]?.destroy()
    await ended
  })
  await vi.waitUntil(() => existsSync(`${dir}/pids`), { timeout: 10_000 })
  const [pid = 0, parentPid = 0] = readFileSync(`${dir}/pids`, 'utf8').split(' ').map(Number)
  writeFileSync(
    `${dir}/bin/systemctl`,
    `#!/bin/sh\ncase "$*" in *seq.service*MainPID) echo MainPID=${parentPid} ;; *) echo LoadState=not-found ;; esac\n`,
    { mode: 0o755 },
  )
  const run = (command: Command) => {
    const argv = ['env', `PATH=${dir}/bin:${process.env['PATH']}`, ...command.argv] as const
    const { code, stdout, stderr } = locally({ ...command, argv })
    const placed = stdout.replaceAll(/^(process(?:\t[^\t]*){3}\t)[^\t]*/gm, `$1${cgroup}`)
    return Promise.resolve({
      kind: 'finished',
      exitCode: code ?? -1,
      stdout: placed,
      stderr,
      truncated: false,
    })
  }
  const source = { spec, remote: { run } }
  const context = { source, runbook: { path: 'chain.yaml' } } as unknown as StepContext
  const seen = { pid, parentPid, user: 'ops', cgroup, program: spec.binary, workingDirectory: dir }
  return {
    pid,
    attached: () =>
      attachmentOf(
        { name: 'a', remote: { run } } as unknown as NamedHost,
        { ...seen, argv: [], variables: [] },
        'ev-node',
      ),
    checked: () => refuseWithoutUnit(context, context.source),
    steps: async () => (await unitForProcess(context)).next.join('\n'),
  }
}

test.each([
  ['script', 'start-sequencer.sh'],
  ['script', 'run-node'],
  ['program', 'cosmovisor'],
] as const)('a unit whose %s %s stays beside the node is fenced', async (kind, name) => {
  const { attached, steps } = await started(kind, name, system)
  const { shown, files } = await attached()
  expect(shown).toMatchObject({ unit: 'ev-node.service', oldStarter: 'seq.service', isOwn: false })
  expect(files.at(-1)?.path).toBe('/etc/systemd/system/seq.service.d/80-evha-replaced.conf')
  expect(await steps()).toContain('systemctl disable --now seq.service')
})

test.each([
  ['supervisord', system, 'supervisorctl update'],
  ['supervisord', session, 'supervisorctl update'],
  ['PM2 v5.4: God', session, 'pm2 delete NAME && pm2 save'],
  ['PM2 v5.4: God', ofUser, 'pm2 delete NAME && pm2 save'],
  ['runsv', session, 'stop the node through runsv'],
])('a node below %s in %s is refused, and the steps end it there', async (name, cgroup, step) => {
  const { attached, checked, steps } = await started('program', name, cgroup)
  const refusal = {
    message: expect.stringMatching(`${name} (in seq.service )?may start it again`),
    hint: expect.stringContaining('--unit-file'),
  }
  await expect(attached()).rejects.toMatchObject(refusal)
  await expect(checked()).rejects.toMatchObject(refusal)
  expect(await steps()).toContain(step)
  expect(await steps()).not.toMatch(/kill -INT|evha init/)
})

test('a node that somebody started at a prompt is taken, and check points to init', async () => {
  const { pid, attached, checked, steps } = await started('script', 'run-node', session)
  expect((await attached()).shown.oldStarter).toBe('')
  await expect(checked()).rejects.toMatchObject({ hint: expect.stringMatching(/no restart: evha init /) })
  expect(await steps()).toContain(`kill -INT ${pid}`)
})

test("the steps disable a user's unit, which would start the node again", async () => {
  const { steps } = await started('script', 'run-node', ofUser)
  expect(await steps()).toMatch(
    /XDG_RUNTIME_DIR=\/run\/user\/1000'? systemctl --user disable --now seq.service/,
  )
})
