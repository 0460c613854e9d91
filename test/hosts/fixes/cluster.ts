import { type Fault, inTurn, on, pastes, types } from '../../fixes.ts'
import { unit } from '../found-chain.ts'
import { addressOf } from '../hosts.ts'
import { configures, dropsLine } from './acts.ts'

const override = `${unit}.d/override.conf`
const peers = (...names: string[]) => names.map((name) => `${name}@${addressOf(name)}:5001`).join()

export const upkeep: readonly Fault[] = [
  {
    breaks: on('node-3', 'systemctl disable -q ev-node'),
    says: /a reboot does not start/,
    // The `--fix` below would enable the unit too.
    fix: ['systemctl enable', inTurn(pastes('node-3'), on('node-3', 'systemctl is-enabled ev-node'))],
  },
  {
    breaks: configures('node-3', { 'raft.peers': peers('node-1') }),
    says: /its evnode\.yaml lists different members/,
    fix: [
      'write the same members into raft.peers',
      configures('node-3', { 'raft.peers': peers('node-1', 'node-2') }),
    ],
  },
  {
    // The machine's clock is never changed; the test replaces the program that reads it.
    breaks: on(
      'node-2',
      'install /dev/stdin /usr/local/bin/date',
      '#!/bin/sh\nexec /bin/date -d "+90 seconds" "$@"\n',
    ),
    says: /its clock is .* ahead of that of node-1/,
    fix: ['let NTP set the clock', on('node-2', 'rm /usr/local/bin/date')],
  },
  {
    breaks: on(
      'node-2',
      `install -m 600 /dev/stdin ${override}; systemctl daemon-reload`,
      '[Service]\nRestart=on-failure',
    ),
    says: /does not always restart/,
    fix: ['--fix', inTurn(types, on('node-2', `[ "$(stat -c %a ${override})" = 600 ]`))],
    restores: on('node-2', `rm ${override}; systemctl daemon-reload`),
  },
  {
    breaks: dropsLine('StartLimitIntervalSec=', 'node-2'),
    says: /systemd leaves ev-node\.service down/,
    fix: ['--fix'],
  },
]
