import { expect, test } from 'vitest'
import { stagingRunbook } from '../../../../src/operate/rehearse/staging-runbook.ts'
import { runbookFromText } from '../../../../src/runbook/load.ts'
import { runbookText } from '../../../runbook/refused.ts'

test("members that share a spare host have a port to DA each, so that the leader's pause lets the followers read", () => {
  const production = runbookFromText(runbookText({ nodes: 5 }), 'production')
  const spare = { ssh: { host: '192.0.2.9', user: 'root' }, address: '192.0.2.9', busy: [9_981] }
  const { text, da } = stagingRunbook(production, [spare], {
    chain: 'rehearsal-00000000',
    isContained: false,
    hasClients: false,
    hasHaproxy: false,
    like: { user: 'seq', settings: [], flags: [], listeners: {}, leftOut: [] },
  })
  const staging = runbookFromText(text, 'staging')
  expect(da).toEqual({ ports: [9_980, 9_982, 9_983, 9_984, 9_985], inlet: 9_986 })
  expect(staging.nodes.map((node) => node.da?.address ?? staging.da.address)).toEqual(
    da.ports.map((port) => `http://127.0.0.1:${port}`),
  )
})
