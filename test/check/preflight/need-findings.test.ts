import { expect, test } from 'vitest'
import {
  commandFindings,
  findNeeds,
  needFindings,
  readMissing,
} from '../../../src/check/preflight/need-findings.ts'
import { unitNeeds } from '../../../src/evnode/unit/needs.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

const source = nodeIn('/d')
const peer = { ...source, name: 'node-2' }
const unit = parseUnit(`[Unit]
Requires=celestia-light.service
[Service]
Group=sequencer
WorkingDirectory=/opt/seq
ExecStartPre=/opt/seq/wait-for-da.sh
ExecStop=/opt/seq/drain
`)

test('finds what a host lacks by looking', () => {
  const dir = scratch()
  const needed = unitNeeds(
    parseUnit(`[Service]
WorkingDirectory=${dir}
Group=root
SupplementaryGroups=no-such-group
ReadWritePaths=${dir} ${dir}/nowhere
ExecStartPre=/bin/sh -c :
ExecStartPost=${dir}/no-program
`),
  )
  const looked = locally(findNeeds(needed))
  expect(looked.code, looked.stderr).toBe(0)
  expect(readMissing(needed, looked.stdout).map(({ name }) => name)).toEqual([
    'no-such-group',
    `${dir}/nowhere`,
    `${dir}/no-program`,
  ])
})

test('each is reported with the setting that names it, and a cure that stops nothing', () => {
  const found = needFindings(peer, unitNeeds(unit), source, 'ev-node')
  expect(found.map(({ level, host, what, cure }) => [level, host, what, cure])).toEqual([
    [
      'blocks',
      'node-2',
      'the unit celestia-light.service is missing, but the unit of node-1 has Requires=celestia-light.service',
      'install celestia-light.service there; or, if the node does not need it, write Wants=celestia-light.service instead on node-1 and type: systemctl daemon-reload',
    ],
    [
      'blocks',
      'node-2',
      'the group sequencer is missing, but the unit of node-1 has Group=sequencer',
      'groupadd --system sequencer',
    ],
    [
      'blocks',
      'node-2',
      'the directory /opt/seq is missing, but the unit of node-1 has WorkingDirectory=/opt/seq',
      'install -d -o ev-node /opt/seq',
    ],
    [
      'blocks',
      'node-2',
      'the program /opt/seq/wait-for-da.sh is missing, but the unit of node-1 has ExecStartPre=/opt/seq/wait-for-da.sh',
      'copy /opt/seq/wait-for-da.sh from node-1, with its owner and mode; or write a - before it in the unit, so that it may be missing',
    ],
  ])
  expect(found.filter(({ fix }) => fix !== undefined).map(({ fix }) => fix)).toEqual([
    { commands: [['groupadd', '--system', 'sequencer']], undo: 'groupdel sequencer' },
  ])
})

test('without them even the sequencer could not start again', () => {
  const [first] = needFindings(source, unitNeeds(unit), source, 'ev-node')
  expect(first).toMatchObject({
    level: 'blocks',
    host: 'node-1',
    why: expect.stringMatching(/not even after an abort or a rollback$/),
  })
})

test('commands beside the node are reported before they run on other hosts', () => {
  expect(commandFindings(source, unit).map(({ level, what }) => [level, what])).toEqual([
    ['warns', 'its unit has ExecStartPre=/opt/seq/wait-for-da.sh'],
    ['warns', 'its unit has ExecStop=/opt/seq/drain'],
  ])
})
