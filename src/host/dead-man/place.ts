import type { NodeSpec } from '../../runbook/node-spec.ts'

/** One dead-man for each unit of a node, because a host may have several nodes. */
export const deadManUnit = (spec: NodeSpec) => `evha-dead-man-${spec.unit}`
export const deadManUnitPath = (spec: NodeSpec) => `${spec.paths.units}/${deadManUnit(spec)}`

/** Its files on a host. */
export const deadManFiles = (spec: NodeSpec) => ({
  dir: `${spec.paths.evha}/dead-man`,
  /** The script that the unit runs. */
  watch: `${spec.paths.evha}/dead-man/watch`,
  /** Exists while the dead-man is armed; has the decision's key and the boot id. */
  armed: `${spec.paths.evha}/dead-man/armed`,
  /** A peer's `armed` after disarming: a reboot then starts the member if it has a permit. */
  disarmed: `${spec.paths.evha}/dead-man/disarmed`,
  /** Names the rollback whose heartbeat stopped, after this host has returned to the cluster by itself. */
  wentOn: `${spec.paths.evha}/dead-man/went-on`,
  /** Held while a command arms or disarms the dead-man, and by the dead-man from its last inspection until it has acted. */
  lock: `${spec.paths.evha}/dead-man/lock`,
  /** The host's uptime at which it acts, in hundredths of a second. A reboot removes it, which counts as expired. */
  deadline: `${spec.paths.run}/dead-man.deadline`,
})

/**
 * The unit is enabled, so that it starts after a reboot; without one of its two files a start does nothing. It needs the
 * network for the host's execution client, and only the rights to end processes and to write files as their owners. A disarming command may wait for
 * its end while the chain is down, so the stop timeout is seconds, not the usual 90. JoinsNamespaceOf= refers to
 * the node's unit without any other effect: systemd forgets a unit that is neither enabled nor running, and with it the
 * invocation that would reveal a start past the fence.
 */
export function deadManUnitText(spec: NodeSpec): string {
  const { armed, disarmed, watch } = deadManFiles(spec)
  return `# Written by evha. While a migration is in its window and evha is heard every second, this does nothing. When evha is
# silent too long, the sequencer starts again as it was, and members of the cluster that wait are ended; once the
# cluster is decided upon, the sequencer joins it instead. In a rollback members that were stopped start again.
[Unit]
Description=evha's dead-man for ${spec.unit}
ConditionPathExists=|${armed}
ConditionPathExists=|${disarmed}
StartLimitIntervalSec=0
JoinsNamespaceOf=${spec.unit}

[Service]
ExecStart=/bin/sh ${watch}
Restart=on-failure
RestartSec=1
TimeoutStopSec=2
NoNewPrivileges=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6
CapabilityBoundingSet=CAP_KILL CAP_DAC_OVERRIDE CAP_CHOWN CAP_FOWNER
OOMScoreAdjust=-900

[Install]
WantedBy=multi-user.target
`
}
