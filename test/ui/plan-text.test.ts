import { expect, test } from 'vitest'
import type { Plan } from '../../src/operate/plan/plan.ts'
import { commandsText, planDetails, planText } from '../../src/ui/text/plan.ts'

const long = `sh -c '${'echo a long script; '.repeat(10)}' evha`
const plan: Plan = {
  chain: 'my-chain',
  source: 'node-1',
  nodes: ['node-1', 'node-2', 'node-3'],
  runbook: { path: '/r.yaml', digest: '00' },
  evha: { version: '0', graph: '00' },
  world: {
    binarySha256: '',
    genesisSha256: '',
    sourceConfigSha256: '',
    sourceUnitSha256: '',
    proposerAddress: '',
    head: { height: 42, hash: '' },
  },
  states: [
    {
      state: 'gate.cutover',
      phase: 'gate',
      says: 'ready to cut over',
      words: ['read the head'],
      gate: 'cutover',
      irreversible: 'the chain stops',
      commands: [],
    },
    {
      state: 'window.stop',
      phase: 'window',
      says: 'stopping node-1',
      words: ['stop it'],
      gate: null,
      irreversible: null,
      commands: [
        { host: 'node-2', says: 'reload', text: 'systemctl daemon-reload', mutates: true },
        { host: 'node-3', says: 'reload', text: 'systemctl daemon-reload', mutates: true },
        { host: 'node-2', says: 'lay a file', text: `${long} a`, mutates: true },
        { host: 'node-3', says: 'lay a file', text: `${long} b`, mutates: true },
        { host: 'node-1', says: 'read it', text: 'cat -- /a\u001b[2J', mutates: false },
      ],
    },
  ],
  diff: {
    'node-1': ['raft.enable: false -> true'],
    'node-2': ['raft.enable: false -> true', 'rpc.address: a -> b'],
  },
  timing: 'the defaults',
  unknown: ['the last block'],
}

test('the gates and a diff come first; the details have each command once with all its hosts', () => {
  expect(planText(plan, 80).split('\n').slice(1)).toEqual([
    'cutover?  if you approve: the chain stops',
    '  stopping node-1',
    'new in evnode.yaml of node-1; each peer gets its own addresses and paths',
    '  raft.enable=true',
    '',
  ])
  expect(planText(plan, 80)).not.toContain('read the head')
  const text = planText(plan, 80) + planDetails(plan, 80) + commandsText(plan)
  const order = [
    'my-chain',
    'evnode.yaml',
    'What each step does',
    'Not known yet',
    'Step by step',
    '1 script',
  ]
  expect(order.map((words) => text.indexOf(words)).every((at, i, all) => at > (all[i - 1] ?? -1))).toBe(true)
  expect(text).toContain('asks you: ready to cut over')
  expect(text).toContain('if you approve: the chain stops')
  expect(text.match(/systemctl daemon-reload/g)).toHaveLength(1)
  expect(text).toContain('node-2, node-3:')
})

test('a shared script is printed once, with its number; text that would move the cursor is not printed', () => {
  const text = commandsText(plan)
  expect(text.match(/(echo a long script; ){9}/g)).toHaveLength(1)
  expect(text).toContain('sh -c "$SCRIPT_1" evha a')
  expect(text).toContain('sh -c "$SCRIPT_1" evha b')
  expect(text).toContain('# read it (changes nothing)')
  expect(text).not.toContain('\u001b')
})

test('a long value is folded, and not cut', () => {
  const line = `raft.peers: -> ${'node-1@192.0.2.1:5001,'.repeat(7)}end`
  const text = planText({ ...plan, diff: { 'node-1': [line] } }, 80)
  expect(text.replaceAll('\n  ', '')).toContain(line.replace(': -> ', '='))
  expect(text).not.toMatch(/.{81}/)
})
