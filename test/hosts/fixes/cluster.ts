import { type Fault, on, pastes } from '../../fixes.ts'
import { addressOf } from '../hosts.ts'
import { addsLine, configures, dropsLine } from './acts.ts'

const peers = (...names: string[]) => names.map((name) => `${name}@${addressOf(name)}:5001`).join()

export const upkeep: readonly Fault[] = [
  {
    breaks: dropsLine('Restart=', 'node-2'),
    says: /does not always restart/,
    fix: ['write Restart=always below [Service]', addsLine('Service', 'Restart=always', 'node-2')],
  },
  {
    breaks: dropsLine('StartLimitIntervalSec=', 'node-2'),
    says: /systemd leaves ev-node\.service down/,
    fix: [
      'write StartLimitIntervalSec=0 below [Unit]',
      addsLine('Unit', 'StartLimitIntervalSec=0', 'node-2'),
    ],
  },
  {
    breaks: on('node-3', 'systemctl disable -q ev-node'),
    says: /a reboot does not start/,
    fix: ['systemctl enable', pastes('node-3')],
  },
  {
    breaks: configures('node-3', { 'raft.peers': peers('node-1') }),
    says: /its evnode\.yaml names other members/,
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
]
