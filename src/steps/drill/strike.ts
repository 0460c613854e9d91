import type { Advice } from '../../base/advice.ts'
import { type Command, changes, reads, script } from '../../base/command.ts'
import { killUnit, rebootHost, restartUnit } from '../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { Strike } from './facts.ts'

/** How long a cut host sends nothing; it restores its network by itself. */
export const cutSeconds = 20

/**
 * A rule above all but the local ones: it drops every packet that would leave the host, and no route or address is
 * lost.
 */
const rule = 'pref 1 blackhole'

/** Makes a node fail. The host does everything and recovers without this workstation. */
export function strike({ unit }: Pick<NodeSpec, 'unit'>, by: Strike): Command {
  switch (by) {
    case 'stop':
      return restartUnit(unit)
    case 'kill':
      return killUnit(unit)
    case 'reboot':
      return rebootHost()
    case 'cut':
      return changes(
        `cut the host off for ${cutSeconds} s`,
        script(
          // No command of the unit has a `;` or a `$`: after a daemon-reload systemd 252 runs them with a backslash before each.
          `systemd-run --quiet --collect --unit=evha-cut \\
  --property="ExecStopPost=-/bin/sh -c 'ip rule del ${rule}'" --property="ExecStopPost=-/bin/sh -c 'ip -6 rule del ${rule}'" \\
  sh -c "ip rule add ${rule} && (ip -6 rule add ${rule} || true) && exec sleep $1"`,
          String(cutSeconds),
        ),
        { timeoutMs: 5_000 },
      )
  }
}

/**
 * Prints what decides whether the node returns by itself: its unit's `Restart=` and state, and the number of routing
 * rules.
 */
export const inspectReturn = ({ unit }: Pick<NodeSpec, 'unit'>): Command =>
  reads(
    'find out what brings the node back',
    script(
      `systemctl show "$1" --property=Restart,UnitFileState
if rules=$(ip rule show 2>&1); then echo "rules=$(echo "$rules" | grep -c .)"; else echo "unmeasured=ip rule show fails: $rules"; fi`,
      unit,
    ),
  )

/** Why a node would stay away after this failure, and the cure; null when it returns. */
export function whyStaysAway(
  { unit }: Pick<NodeSpec, 'unit'>,
  by: Strike,
  printed: string,
): readonly [why: string, cure: Advice] | null {
  const value = (key: string) => new RegExp(`^${key}=(.*)$`, 'm').exec(printed)?.[1] ?? ''
  if (by === 'kill' && value('Restart') === 'no')
    return [`systemd does not restart ${unit} (Restart=no)`, `give ${unit} Restart=always`]
  if (by === 'reboot' && value('UnitFileState') !== 'enabled')
    return [`a reboot does not start ${unit}`, `systemctl enable ${unit}`]
  if (by === 'cut' && value('unmeasured') !== '')
    return [
      `evha could not read its routing rules: ${value('unmeasured')}`,
      'install iproute2 if `ip` is missing; or use --by stop, kill or reboot',
    ]
  if (by === 'cut' && Number(value('rules')) === 0)
    return ['its network has no routing rules (`ip rule`)', 'use --by stop, kill or reboot']
  return null
}
