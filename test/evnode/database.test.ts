import { expect, test } from 'vitest'
import { effectiveConfig, forSingleSequencer } from '../../src/evnode/config/effective.ts'
import { databaseProblems } from '../../src/evnode/config/problems.ts'
import { parseUnit } from '../../src/evnode/unit/unit.ts'

const nodeWith = (configText: string, flags = '', more = '') => ({
  unit: parseUnit(`[Service]\nExecStart=/bin/evm start ${flags}\n${more}\n`),
  configText,
})

test.each([
  [nodeWith('db_path: data\n'), false],
  [nodeWith('db_value_threshold: 1\n'), true],
  [nodeWith('db_value_threshold: 19\n'), true],
  [nodeWith('db_value_threshold: 20\n'), false],
  [nodeWith('db_value_threshold: 020\n'), true],
  [nodeWith('db_value_threshold: 8\n', '--evnode.db_value_threshold 4096'), false],
  [nodeWith('', '--rollkit.db_value_threshold=0x8'), true],
  [nodeWith('', '', 'Environment=evm_DB_VALUE_THRESHOLD=8'), true],
])('a threshold is refused by the value that the node reads: %#', (node, isRefused) => {
  expect(databaseProblems(effectiveConfig(node)).map(({ blocks }) => blocks)).toEqual(isRefused ? [true] : [])
})

test.each([
  ['evm-single', nodeWith('db_badger_options: ""\n'), 'syncwrites=true'],
  ['evm-single', nodeWith('db_badger_options: compression=none;\n'), 'compression=none; syncwrites=true'],
  ['evm-single', nodeWith('db_badger_options: compression=none; SyncWrites = false\n'), undefined],
  ['evm-single', nodeWith('', '--evnode.db_badger_options=compression=none'), undefined],
  ['testapp', nodeWith(''), undefined],
])('a single sequencer of %s syncs its writes unless the operator has chosen: %#', (db, node, options) => {
  expect(forSingleSequencer({ db }, node)['db_badger_options']).toBe(options)
})
