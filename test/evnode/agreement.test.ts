import { expect, test } from 'vitest'
import { departures } from '../../src/evnode/config/agreement.ts'
import { readConfig } from '../../src/evnode/config/config.ts'
import { namespaceHexOf } from '../../src/evnode/da-namespace.ts'

/** A member's lines in evnode.yaml, and the data namespace of its process. */
type Member = readonly [yaml: string, runs?: string]

const usual: Member = ['', 'ns']
const other = 'da.data_namespace: other'

test.each<[string, readonly Member[], readonly string[]]>([
  ['equal values in other spellings', [['node.block_time: 1000ms'], ['da.data_namespace: ns'], usual], []],
  [
    'settings that may differ, or have no effect',
    [['db_compactors: 2'], ['node.lazy_block_interval: 5s'], usual],
    [],
  ],
  ['another pace', [usual, usual, ['node.block_time: 2s']], ['3 node.block_time files']],
  [
    'a leader that differs',
    [['da.forced_inclusion_namespace: x'], usual, usual],
    ['1 da.forced_inclusion_namespace files'],
  ],
  ['a tie, which the leader breaks', [[''], [other]], ['2 da.data_namespace files']],
  ['a process that outlasts its mended file', [usual, ['', 'other'], usual], ['2 da.data_namespace process']],
  [
    'most files, but no process',
    [[other, 'ns'], [other, 'ns'], usual],
    ['1 da.data_namespace files', '2 da.data_namespace files'],
  ],
  ['all files, but no process', [[other, 'ns']], ['1 da.data_namespace files']],
])('%s', (_, members, found) => {
  const compared = members.map(([yaml, runs], k) => ({
    name: String(k + 1),
    agreed: readConfig(`da.namespace: ns\n${yaml}\n`).agreed,
    running: runs === undefined ? undefined : { header: namespaceHexOf('ns'), data: namespaceHexOf(runs) },
  }))
  expect(departures(compared, '1').map(({ name, key, by }) => `${name} ${key} ${by}`)).toEqual(found)
})
