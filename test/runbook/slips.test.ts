// Mistakes of typing, of an editor or of copied text: the runbook is read as intended, or refused with the right cure.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { loadRunbook, runbookFromText } from '../../src/runbook/load.ts'
import { refusalOf, runbookText } from './refused.ts'

const dir = mkdtempSync(join(tmpdir(), 'evha-slips-'))
afterAll(() => rmSync(dir, { recursive: true, force: true }))

const right = runbookText({ more: 'window:\n  budgetSeconds: 45\n' })
const withBudget = (written: string) => right.replace('budgetSeconds: 45', `budgetSeconds: ${written}`)

test.each([
  ['a number in quotes', '"45"', 'write 45, without quotes'],
  ['seconds with their unit', '30s', 'write 30: the value is in seconds'],
  ['minutes', '2m', 'write 120: the value is in seconds'],
  // A cure that would be refused too is not a cure.
  ['more than it may be', '"4500"', '`evha init --example` writes a runbook that explains every key'],
  ['half a second', '500ms', '`evha init --example` writes a runbook that explains every key'],
])('%s: %s', (_, written, hint) => {
  expect(refusalOf(withBudget(written))).toEqual({
    message: 'chain.yaml:18: window.budgetSeconds must be a whole number from 1 to 600',
    hint,
  })
})

test.each([
  ['chain: 0x10', 'write "0x10", in quotes', right.replace('chain: lab-chain', 'chain: 0x10')],
  ['staging: yes', 'write true', `${right}staging: yes\n`],
  ['staging: "false"', 'write false', `${right}staging: "false"\n`],
  ['timing: AUTO', 'write auto', `${right}raft: { timing: AUTO }\n`],
  [
    'heartbeatMs: 350ms',
    'write 350: the value is in milliseconds',
    `${right}raft: { timing: { heartbeatMs: 350ms, electionMs: 1000, leaseMs: 175, sendMs: 200 } }\n`,
  ],
  ['port: "5001"', 'write 5001, without quotes', `${right}raft: { port: "5001" }\n`],
  [
    'an invisible space after a value',
    'type lab-chain again: the value contains an invisible character or a space',
    right.replace('chain: lab-chain', 'chain: lab-chain\u00a0'),
  ],
])('%s: %s', (_, hint, text) => {
  expect(refusalOf(text).hint).toBe(hint)
})

test.each([
  [
    'a key with a capital letter is one mistake, and not a missing key beside it',
    right.replace('chain:', 'Chain:'),
    'chain.yaml:2: unknown key `Chain` at the top of the runbook: it is written `chain`',
    'write `chain`: keys are case-sensitive',
  ],
  [
    'a key that has lost its indentation',
    right.replace('  budgetSeconds', 'budgetSeconds'),
    'chain.yaml:18: unknown key `budgetSeconds` at the top of the runbook: it belongs under `window`',
    'indent it below `window`',
  ],
  [
    'a key that is indented too far',
    right.replace('source: node-1', '    source: node-1'),
    'chain.yaml:16: unknown key `source` in node-3: it belongs at the top of the runbook',
    'delete the spaces before `source`',
  ],
  ['a key twice', `${right}chain: other\n`, 'chain.yaml:19: duplicate key `chain`', 'delete one of the two'],
  [
    'two documents',
    `${right}---\n${right}`,
    'chain.yaml:19: a second YAML document begins here; a runbook is a single one',
    'delete the line `---`, or move what follows to a file of its own',
  ],
  [
    'a tab',
    right.replace('  budget', '\tbudget'),
    'chain.yaml:18: this line is indented with tabs, which YAML does not accept',
    'replace each tab with two spaces',
  ],
  [
    'non-breaking spaces, however many lines have them',
    right.replace('  binary', '\u00a0\u00a0binary').replace('  db', '\u00a0\u00a0db'),
    'chain.yaml:4: this line and 5 are indented with a non-breaking space (U+00A0), which YAML does not accept',
    'type an ordinary space there; text copied from a web page or a chat often has others',
  ],
  [
    'a non-breaking space after the colon',
    right.replace('chain: lab-chain', 'chain:\u00a0lab-chain'),
    'chain.yaml:2: this line contains a non-breaking space (U+00A0)',
    'type an ordinary space there; text copied from a web page or a chat often has others',
  ],
  [
    'a non-breaking space in the first line',
    right.replace('version: 1', 'version:\u00a01'),
    'chain.yaml:1: this line contains a non-breaking space (U+00A0)',
    'type an ordinary space there; text copied from a web page or a chat often has others',
  ],
  [
    'a page of Markdown around it',
    `\`\`\`yaml\n${right}\`\`\`\n`,
    'chain.yaml:1: this line is Markdown, not YAML',
    'delete each line that begins with ```',
  ],
  [
    'no space after the colon',
    right.replace('chain: lab-chain', 'chain:lab-chain'),
    'chain.yaml:2: this is not a `key: value`',
    'write a space after the colon, and put a value that contains a colon in quotes',
  ],
  [
    'a line that begins one column off',
    right.replace('  db:', '   db:'),
    'chain.yaml:5: this line is not indented like the lines it belongs to',
    'give it as many spaces as they have',
  ],
  [
    'a quote that is not closed',
    right.replace('chain: lab-chain', 'chain: "lab-chain'),
    'chain.yaml:2: this quote is not closed',
    'close it',
  ],
  [
    'a value that begins with a special character',
    right.replace('root@192.0.2.2', '@192.0.2.2'),
    'chain.yaml:11: the value begins with a character that has a meaning in YAML',
    'put the value in quotes',
  ],
])('%s', (_, text, message, hint) => {
  expect(refusalOf(text)).toEqual({ message, hint })
})

const utf16 = (text: string, mark = true) => Buffer.from(`${mark ? '\uFEFF' : ''}${text}`, 'utf16le')

test.each([
  ['a byte order mark', Buffer.from(`\uFEFF${right}`)],
  ['lines that end as on Windows', Buffer.from(right.replaceAll('\n', '\r\n'))],
  ['lines that end in CR alone', Buffer.from(right.replaceAll('\n', '\r'))],
  ['UTF-16, as PowerShell writes it', utf16(right.replaceAll('\n', '\r\n'))],
  ['UTF-16 without a mark', utf16(right, false)],
  ['UTF-16 the other way round', utf16(right).swap16()],
])('%s changes nothing', (name, bytes) => {
  const path = join(dir, `${name}.yaml`)
  writeFileSync(path, bytes)
  const { nodes, window, chain } = loadRunbook(path)
  const meant = runbookFromText(right, path)
  expect({ nodes, window, chain }).toEqual({
    nodes: meant.nodes,
    window: meant.window,
    chain: meant.chain,
  })
})

test('a merge key adds the keys that it names, and direct keys override them', () => {
  const text = right
    .replace('node:', 'node: &shared')
    .replace('  - name: node-2', '  - <<: *shared\n    db: other\n    name: node-2')
  const { nodes } = runbookFromText(text, 'chain.yaml')
  expect(nodes.map(({ binary, db }) => [binary, db])).toEqual([
    ['/usr/local/bin/testapp', 'testapp'],
    ['/usr/local/bin/testapp', 'other'],
    ['/usr/local/bin/testapp', 'testapp'],
  ])
})

test('all mistakes are reported at once, by line, each with its cure', () => {
  const text = `${right}staging: yes\n`
    .replace('chain: lab-chain', 'Chain: lab-chain')
    .replace('address: 192.0.2.2', 'address: 192.0.2.1')
    .replace('source: node-1', 'source: nod-1')
    .replace('budgetSeconds: 45', 'budgetSeconds: 45s')
  expect(refusalOf(text)).toEqual({
    message: 'chain.yaml:2: unknown key `Chain` at the top of the runbook: it is written `chain`',
    hint: 'write `chain`: keys are case-sensitive',
    also: [
      'chain.yaml:12: node-1 and node-2 have the same Raft address, 192.0.2.1:5001; give each node its own address, or nodes that share an address their own raftPort',
      "chain.yaml:12: node-1 and node-2 have the same P2P address, 192.0.2.1 with the port of the source's configuration; give each node its own address, or nodes that share an address their own p2pPort",
      'chain.yaml:16: source is `nod-1`, which is not the name of a node (node-1, node-2, node-3); write `node-1`, if that is the live one',
      'chain.yaml:18: window.budgetSeconds must be a whole number from 1 to 600; write 45: the value is in seconds',
      'chain.yaml:19: staging must be true or false; write true',
    ],
  })
})

test('of a hundred mistakes twenty are reported, with a note that there are more', () => {
  const text = right + Array.from({ length: 100 }, (_, i) => `wrong${i}: 1\n`).join('')
  const { also = [] } = refusalOf(text)
  expect(also).toHaveLength(20)
  expect(also.at(-1)).toMatch(/^and \d+ more$/)
})
