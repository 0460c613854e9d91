// What docs/dev/files-on-hosts.md promises after each end of a migration.

import { expect } from 'vitest'
import { changesOf, filesOf } from './files.ts'
import { deadMan, dropIn, guard, permitDropIn, spareDir, unit, wants } from './found-chain.ts'
import { type Hosts, homeOf } from './hosts.ts'

type Files = ReadonlyMap<string, string>

const inHome = (host: string, ...names: string[]) =>
  ['', '/config', ...names.map((name) => `/config/${name}`)].map((path) => `${homeOf(host)}${path}`)
const ofMember = (host: string) => [
  ...inHome(host, 'evnode.yaml', 'genesis.json', 'node_key.json', 'signer.json'),
  unit,
  `${unit}.d`,
]

const newOn = (hosts: readonly string[], paths: (host: string) => readonly string[]) =>
  Object.fromEntries(hosts.flatMap((host) => paths(host).map((path) => [`${host} ${path}`, 'new'])))

export function expectAborted(hosts: Hosts, before: Files): void {
  expect(changesOf(before, filesOf(hosts))).toEqual(
    newOn(hosts.names.slice(1), (host) => inHome(host, 'genesis.json', 'node_key.json')),
  )
}

/** After an automatic return the source's own files are unchanged, and the preparations stay. */
export function expectReturned(hosts: Hosts, before: Files): void {
  expect(changesOf(before, filesOf(hosts))).toEqual({
    ...newOn(hosts.names, () => [...deadMan, ...guard, permitDropIn, '/var/lib/evha']),
    ...newOn(hosts.names.slice(1), ofMember),
  })
}

export function expectRolledBack(hosts: Hosts, before: Files): void {
  expect(changesOf(before, filesOf(hosts))).toEqual({
    ...newOn(hosts.names, () => [permitDropIn, '/var/lib/evha']),
    ...newOn(hosts.names.slice(1), (host) => ofMember(host).filter((path) => !path.endsWith('/signer.json'))),
  })
}

export function expectFinished(hosts: Hosts, before: Files): void {
  const after = filesOf(hosts)
  const fence = [
    `${unit}.d/91-evha-member.conf`,
    `${spareDir}/91-evha-member.conf`,
    `${spareDir}/evha-member-fence.sh`,
  ]
  const config = `${homeOf('node-1')}/config/evnode.yaml`
  expect(changesOf(before, after)).toEqual({
    ...newOn(hosts.names, () => [...fence, ...guard, '/var/lib/evha']),
    ...newOn(hosts.names.slice(1), (host) => [...ofMember(host), wants]),
    [`node-1 ${unit}`]: 'changed',
    [`node-1 ${config}`]: 'changed',
    [`node-1 ${dropIn}`]: 'gone',
  })
  const kept = { 'ev-node.service.txt': unit, 'evnode.yaml': config, '10-limits.conf': dropIn }
  for (const [name, path] of Object.entries(kept))
    expect(after.get(`node-1 /var/lib/evha/old/${name}`), name).toBe(before.get(`node-1 ${path}`))
  const rights = (files: Files, path: string) => files.get(`node-1 ${path}`)?.split(' ').slice(0, 2)
  for (const path of [unit, config]) expect(rights(after, path), path).toEqual(rights(before, path))
}
