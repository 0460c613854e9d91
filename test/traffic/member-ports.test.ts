import { expect, test } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { CommandRecorder, dryRun } from '../../src/operate/plan/command-recorder.ts'
import { printed } from '../../src/remote/printing.ts'
import { runbookFromText } from '../../src/runbook/load.ts'
import type { Host, NodesContext } from '../../src/step-kit/step.ts'
import { limitPorts } from '../../src/traffic/member-ports.ts'

const runbook = runbookFromText(
  `version: 1
chain: demo
node: { binary: /bin/node, db: testapp, home: /var/lib/ev-node }
nodes:
${[1, 2, 3].map((k) => `  - { name: node-${k}, ssh: root@192.0.2.${k}, address: 192.0.2.${k} }`).join('\n')}
source: node-1
`,
  'test',
)

test("a dry run names the limit of each member's ports, and sends the hosts nothing that changes them", async () => {
  const sent: Command[] = []
  const hosts = runbook.nodes.map((spec) => {
    const routes = runbook.nodes.map(({ address }) => `${address} dev eth0 src ${spec.address}\n`)
    const run = (command: Command) => {
      sent.push(command)
      return Promise.resolve({ ...printed, stdout: routes.join('') })
    }
    return { spec, remote: { name: spec.name, run } } as unknown as Host
  })
  const recorder = new CommandRecorder()
  const context = { runbook, nodes: dryRun(hosts, recorder), others: [], dryRun: true }
  await limitPorts(context as unknown as NodesContext)
  const changes = recorder.take().filter(({ mutates }) => mutates)
  expect(changes.map(({ host }) => host)).toEqual(['node-1', 'node-2', 'node-3'])
  for (const { text } of changes) expect(text).toContain('5001 192.0.2.1 192.0.2.2 192.0.2.3')
  expect(sent.filter(({ mutates }) => mutates)).toEqual([])
})
