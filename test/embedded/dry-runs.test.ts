// @module-tag safety
// The dry run of each procedure, held against the run after it. plan.test.ts does the same for the migration.

import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parseDocument } from 'yaml'
import { withSomeNodes } from '../some-nodes.ts'
import { asPlanned } from './as-planned.ts'
import { confirm, does, withLab } from './lab.ts'

test('from a bootstrap to a recovery, each dry run names what its run changes', { tags: 'shard-1' }, () =>
  withLab(
    5,
    async (lab) => {
      const runbook = parseDocument(readFileSync(lab.runbook, 'utf8'))
      runbook.setIn(['copy', 'passphrase'], true)
      writeFileSync(lab.runbook, String(runbook))
      const first = withSomeNodes(lab.runbook, 'node-1', 'node-2', 'node-3')
      await asPlanned(lab, 'bootstrap', first, ...confirm(lab, 'bootstrap'))
      await asPlanned(lab, 'drill', first, ...confirm(lab, 'drill'))
      await does(lab, 'node-2', 'systemctl stop ev-node.service; rm -rf var/lib/ev-node/*')
      await asPlanned(lab, 'repair', first, 'node-2', ...confirm(lab, 'repair'))
      await does(lab, 'node-3', 'systemctl disable --now ev-node.service')
      const second = withSomeNodes(lab.runbook, 'node-1', 'node-2', 'node-4')
      await asPlanned(lab, 'replace', second, ...confirm(lab, 'replace'))
      await asPlanned(lab, 'recover', second, ...confirm(lab, 'recover'))
      expect(lab.signedTwice()).toEqual([])
    },
    '--bare',
  ),
)
