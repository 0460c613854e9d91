import { expect, test } from 'vitest'
import { filesOf, modelOf } from '../../../src/cluster/member/files-of.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import { runbookFromText } from '../../../src/runbook/load.ts'

const runbook = runbookFromText(
  `version: 1
chain: test
source: node-1
node: { binary: /bin/node, home: /home/node, unit: node.service, db: testapp }
nodes:
${[1, 2, 3].map((k) => `  - { name: node-${k}, ssh: root@10.0.0.${k}, address: 10.0.0.${k} }`).join('\n')}
`,
  '/runbook.yaml',
)

function unitsFrom(unit: string): string[] {
  const model = modelOf(runbook.source, { unit: parseUnit(unit), configText: 'db_path: data\n' })
  return runbook.nodes.map((spec) => filesOf(spec, { model, runbook, peerIds: {}, da: {} }).unit)
}

test('the sequencer keeps a setting that the others would need only for a container', () => {
  const units = unitsFrom('[Service]\nKillMode=mixed\nExecStart=/bin/node start --home /home/node\n')
  expect(units.map((unit) => unit.includes('KillMode=mixed'))).toEqual([true, false, false])
})
