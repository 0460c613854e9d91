import { sizeInWords } from '../../base/byte-words.ts'
import { script } from '../../base/command.ts'
import { unmeasuredFindings } from '../../host/measured.ts'
import { type HostResources, roomBytes } from '../../host/resources.ts'
import { hostPort } from '../../runbook/address.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding, type RawFinding, warns, whereIdle } from '../../step-kit/finding.ts'

/** What is wrong with room, ports, clock and key files of one host. `user` is the service user, '' for root. */
export function resourceFindings(
  spec: NodeSpec,
  resources: HostResources,
  user: string,
  isSource: boolean,
): RawFinding[] {
  return [
    ...roomFindings(spec, resources),
    ...keyFindings(spec, resources, user, isSource),
    ...portFindings(spec, resources, isSource),
    ...unkeptClock(spec, resources),
  ]
}

/** Directories that cannot be written, have no room, or lie behind a link that root must not follow. */
export function roomFindings(spec: NodeSpec, resources: HostResources): RawFinding[] {
  return [
    ...resources.badLinks.map((link) =>
      blocks('bad-link', spec.name, {
        what: link,
        why: "evha works there as root, and the node's user could point the link at any file of the host",
        cure: 'find out who made the link, and put the file itself in its place. If the link is right, give it to root: chown -h root LINK. In a container, use a mount in its place',
        evidence: `find ${spec.home} -maxdepth 2 -type l -ls`,
      }),
    ),
    ...unmeasuredFindings(
      spec.name,
      Object.keys(resources.free)
        .filter((dir) => Number.isNaN(resources.free[dir]))
        .map((dir) => ({ what: `the free space at ${dir}`, why: `df -P -B 1 ${dir} fails` })),
    ),
    ...resources.readOnly.map((dir) =>
      blocks('read-only', spec.name, {
        what: `${dir} cannot be written`,
        why: 'the file system is read-only, or the login may not write there',
        cure: `mount -o remount,rw ${dir}; or name another directory in the runbook. After a disk error in dmesg, run fsck first`,
        evidence: `test -w ${dir} fails, or sync ${dir}`,
      }),
    ),
    ...fullDisks(spec, resources),
  ]
}

/** Directories with the same free space are taken to lie on one disk, which is one problem. */
function fullDisks({ name }: NodeSpec, { free, readOnly }: HostResources): RawFinding[] {
  const full = Object.entries(free)
    .filter(([dir, bytes]) => bytes < roomBytes && !readOnly.includes(dir))
    .map(([dir, bytes]) => ({ dir, left: sizeInWords(bytes) }))
  return [...new Set(full.map(({ left }) => left))].map((left) => {
    const dirs = full.flatMap((one) => (one.left === left ? [one.dir] : []))
    return blocks('disk-full', name, {
      what: `only ${left} are free at ${dirs.join(', ')}`,
      why: 'a node that cannot write stops, and so does a step of evha',
      cure: `make room: at least ${sizeInWords(roomBytes)}; df -h ${dirs.join(' ')}`,
      evidence: `df -P ${dirs.join(' ')}`,
    })
  })
}

/** A clock that nothing keeps in sync. */
export function unkeptClock({ name }: NodeSpec, { ntp }: HostResources): RawFinding[] {
  if (ntp === 'yes') return []
  return [
    warns('no-ntp', name, {
      what:
        ntp === 'no'
          ? 'its clock is not synchronized by NTP'
          : 'it is unknown whether its clock is synchronized by NTP',
      why: 'if the clocks drift apart, the leader or its followers stop',
      cure:
        ntp === 'no'
          ? 'timedatectl set-ntp true; then check that it reaches a time server'
          : 'check that a time service runs: timedatectl; if that does not show it: systemctl status systemd-timesyncd chrony ntp',
      evidence: `timedatectl show: ${ntp === '' ? 'no answer' : `NTPSynchronized=${ntp}`}`,
    }),
  ]
}

/** Key and passphrase files that the service user cannot read, or others can. */
export function keyFindings(
  spec: NodeSpec,
  resources: HostResources,
  user: string,
  isSource: boolean,
): RawFinding[] {
  return [
    ...unmeasuredFindings(spec.name, resources.unmeasured),
    ...openKeys(spec, resources, user),
    ...passphraseWithoutUser(spec, resources, user),
    ...resources.unreadable.map((file) => closedKey(spec, resources, user, file, isSource)),
  ]
}

function openKeys(spec: NodeSpec, resources: HostResources, user: string): RawFinding[] {
  return Object.entries(resources.modes)
    .filter(([, mode]) => /[1-7]$|[1-7].$/.test(mode.slice(-2)))
    .map(([file, mode]) => ({
      ...warns('key-mode', spec.name, {
        what: `${file} has mode ${mode}`,
        why: 'other users of the host can read or change the file, and sign for the chain',
        cure: `chmod 600 ${file}`,
        evidence: `stat -c %a ${file}: ${mode}, its owner is ${resources.owners[file]}`,
      }),
      // Only the owner keeps access after this; a node that is not the owner may read the file through its group.
      ...(resources.owners[file] === (user === '' ? 'root' : user)
        ? { fix: { commands: [['chmod', '600', file] as const], undo: `chmod ${mode} ${file}` } }
        : {}),
    }))
}

function passphraseWithoutUser(spec: NodeSpec, resources: HostResources, user: string): RawFinding[] {
  const file = spec.passphraseFile ?? ''
  if (file === '' || resources.userThere || resources.modes[file] === undefined) return []
  const useradd = [
    'useradd',
    '--system',
    '--home-dir',
    spec.home,
    '--no-create-home',
    '--shell',
    '/usr/sbin/nologin',
    user,
  ] as const
  return [
    {
      ...blocks('user-missing', spec.name, {
        what: `the user ${user} does not exist, so it cannot own ${file}`,
        why: 'the node could not read its passphrase',
        cure: `${useradd.join(' ')} && chown ${user} ${file}`,
        evidence: `id -u ${user} fails`,
      }),
      fix: {
        commands: [useradd, ['chown', user, file]],
        undo: `chown ${resources.owners[file]} ${file} && userdel ${user}`,
      },
    },
  ]
}

/** That user may have made the file a link to one of root's. */
export const giveKey = (user: string, file: string) =>
  script('. no-links.sh\nopen_file "$2"\nchown "$1" "$opened"\nchmod 600 "$opened"', user, file)

function closedKey(
  spec: NodeSpec,
  resources: HostResources,
  user: string,
  file: string,
  isSource: boolean,
): Finding {
  const [mode, owner] = [resources.modes[file], resources.owners[file]]
  return {
    ...blocks('key-unreadable', spec.name, {
      what: `${user} cannot read ${file}`,
      why: 'the node runs as that user',
      cure: `chown ${user} ${file} && chmod 600 ${file}; its directories must be searchable for that user: namei -l ${file}`,
      evidence: `runuser -u ${user} -- test -r ${file} fails; its owner is ${owner}, its mode ${mode}`,
    }),
    // No automatic cure on the source, where another user may read the file today.
    ...(isSource
      ? {}
      : {
          fix: {
            commands: [giveKey(user, file)],
            undo: `chown ${owner} ${file} && chmod ${mode} ${file}`,
          },
        }),
  }
}

/** The source's P2P and RPC ports belong to the live node; a running peer is another finding. */
export function portFindings(spec: NodeSpec, resources: HostResources, isSource: boolean): RawFinding[] {
  return takenPorts(spec.name, resources, [
    ['Raft', spec.address, spec.raftPort],
    ...(isSource || spec.p2pPort === undefined ? [] : [['P2P', spec.address, spec.p2pPort] as const]),
    ...(isSource ? [] : [['RPC', spec.rpc.host, spec.rpc.port] as const]),
  ])
}

/** The wanted ports of a host on which something already listens. */
export function takenPorts(
  name: string,
  resources: Pick<HostResources, 'listening'>,
  wanted: readonly (readonly [what: string, host: string, port: number])[],
): RawFinding[] {
  return wanted
    .filter(([, host, port]) =>
      resources.listening.some((socket) => socket === `*:${port}` || socket === hostPort(host, port)),
    )
    .map(([what, host, port]) =>
      whereIdle(
        `ss -ltnp 'sport = :${port}' shows the process; end it, or name another port in the runbook`,
        blocks('port-taken', name, {
          what: `another process already listens on ${hostPort(host, port)}`,
          why: `the node needs it for ${what}`,
          cure: `ss -ltnp 'sport = :${port}' shows the process; name another port in the runbook`,
          evidence: '/proc/net/tcp lists a listening socket there',
        }),
      ),
    )
}

/** Two names for one host are not two hosts: it would hold two votes and get its files twice. */
export function sameHost(
  hosts: readonly { readonly host: { readonly spec: NodeSpec }; readonly resources: HostResources }[],
): RawFinding[] {
  const seen = new Map<string, NodeSpec>()
  return hosts.flatMap(({ host: { spec }, resources: { bootId } }) => {
    if (bootId === '') return []
    const found: RawFinding[] = []
    for (const [what, path] of [
      ['home', spec.home],
      ['unit', `${spec.paths.units}/${spec.unit}`],
      ['directory of evha', spec.paths.evha],
    ] as const) {
      const key = `${bootId} ${path}`
      const other = seen.get(key)
      if (other === undefined) seen.set(key, spec)
      else if (found.length === 0)
        found.push(
          blocks('same-host', spec.name, {
            what: `it is the same host as ${other.name}, with the same ${what} (${path})`,
            why: "one host must not count twice towards a majority, and the two nodes would overwrite each other's files",
            cure: 'name another host; or, if the nodes must share a host, give each its own home, unit, rpc, ports and paths',
            evidence: `the boot id is ${bootId} on both`,
          }),
        )
    }
    return found
  })
}
