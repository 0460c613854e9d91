import { expect, test } from 'vitest'
import { unitNeeds } from '../../src/evnode/unit/needs.ts'
import { parseUnit } from '../../src/evnode/unit/unit.ts'

const needsOf = (text: string) =>
  unitNeeds(parseUnit(text)).map(({ kind, name, written }) => `${kind} ${name} by ${written}`)

test('the things without which a start fails, by the setting that names them', () => {
  expect(
    needsOf(`[Unit]
Requires=celestia-light.service network-online.target
Wants=nice-to-have.service
After=anything.service
AssertPathExists=/opt/seq/on
[Service]
Group=sequencer
SupplementaryGroups=adm 4
WorkingDirectory=/opt/seq
ReadWritePaths=/srv/a -/srv/b
BindPaths=/srv/c:/mnt
StandardOutput=append:/var/log/seq/node.log
ExecStartPre=/opt/seq/wait-for-da.sh --for 3
ExecStartPre=-/opt/seq/if-there
ExecStartPost=+/opt/seq/tell
`),
  ).toEqual([
    'unit celestia-light.service by Requires=celestia-light.service network-online.target',
    'unit network-online.target by Requires=celestia-light.service network-online.target',
    'path /opt/seq/on by AssertPathExists=/opt/seq/on',
    'group sequencer by Group=sequencer',
    'group adm by SupplementaryGroups=adm 4',
    'directory /opt/seq by WorkingDirectory=/opt/seq',
    'path /srv/a by ReadWritePaths=/srv/a -/srv/b',
    'path /srv/c by BindPaths=/srv/c:/mnt',
    'directory /var/log/seq by StandardOutput=append:/var/log/seq/node.log',
    'program /opt/seq/wait-for-da.sh by ExecStartPre=/opt/seq/wait-for-da.sh --for 3',
    'program /opt/seq/tell by ExecStartPost=+/opt/seq/tell',
  ])
})

test('things that systemd makes, that may be missing, that are judged elsewhere, or that were taken back do not count', () => {
  expect(
    needsOf(`[Unit]
ConditionPathExists=!/etc/off
AssertPathExists=|/a
[Service]
LogsDirectory=seq
StandardOutput=append:/var/log/seq/node.log
WorkingDirectory=-/opt/maybe
WorkingDirectory=/srv/%i
Group=old
Group=
ExecStartPre=/opt/old
ExecStartPre=
`),
  ).toEqual([])
})
