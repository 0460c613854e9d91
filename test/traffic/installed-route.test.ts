// `init` and `check` read back the files that evha writes for a route. The real shell reads them; systemd is a stand-in.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { blocked } from '../../src/base/errors.ts'
import type { FoundMembers } from '../../src/operate/init/init-cluster.ts'
import type { NamedHost } from '../../src/operate/init/init-hosts.ts'
import { clusterRoute } from '../../src/operate/init/init-route.ts'
import { runbookFromText } from '../../src/runbook/load.ts'
import type { NodeSpec } from '../../src/runbook/node-spec.ts'
import type { Host, NodesContext } from '../../src/step-kit/step.ts'
import { withSocket } from '../../src/traffic/forwarders/rule.ts'
import { noteProxies } from '../../src/traffic/installed-route.ts'
import { clientForwarders, forwarderUnits, proxyUnit } from '../../src/traffic/route-units.ts'
import { unlistedRoute } from '../../src/traffic/unlisted-route.ts'
import { locally, scratch } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

const edge = '{ name: edge, ssh: "root@192.0.2.50" }'
const write = (path: string, text: string) => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text, { mode: 0o755 })
}

/** Hosts with this route, each in a directory. `isNoted` is false for a route of a release before 0.7.0, `isByGuards` true before 0.9.0. */
async function installed(
  traffic: string,
  { db = 'testapp', loopback = '', isNoted = true, isByGuards = false } = {},
) {
  const dir = scratch()
  const runbookWith = (more: string) =>
    runbookFromText(
      `version: 1\nchain: demo\nnode: { binary: /bin/node, home: /home, db: ${db} }\nsource: node-1\nnodes:
${[1, 2, 3].map((k) => `  - { name: node-${k}, ssh: root@192.0.2.${k}, address: 192.0.2.${k} }`).join('\n')}\n${more}`,
      'test',
    )
  const hostOf = (written: NodeSpec): Host => {
    const root = `${dir}/${written.ssh.host}`
    const paths = {
      units: `${root}/etc/systemd/system`,
      evha: `${root}/var/lib/evha`,
      run: `${root}/run/evha`,
    }
    write(`${root}/systemctl`, `#!/bin/sh\necho ${paths.units}\n[ -e ${dir}/off ] || echo ActiveState=active`)
    const remote = recording(written.name, (command) => {
      const { code, ...said } = locally({
        ...command,
        argv: ['env', `PATH=${root}:/usr/bin:/bin`, ...command.argv],
      })
      return { ...said, exitCode: code }
    })
    return { spec: { ...written, paths }, remote }
  }
  const contextWith = (more: string) => {
    const runbook = runbookWith(more)
    const [nodes, others] = [runbook.nodes.map(hostOf), runbook.traffic.hosts.map(hostOf)]
    return {
      runbook,
      nodes,
      others,
      signal: new AbortController().signal,
      now: Date.now,
    } as unknown as NodesContext
  }
  const whole = contextWith(`traffic: ${traffic}`)
  const { runbook, nodes, others } = whole
  const route = runbook.traffic.route ?? expect.fail()
  const scene = { runbook, route, loopback: loopback || null, isLazy: false }
  for (const { spec } of [...nodes, ...others]) {
    const isNode = spec.name.startsWith('node-')
    const eth = { host: '127.0.0.1', port: 8545 }
    const forwarders = [
      ...forwarderUnits(scene, spec),
      ...(route.forWallets ? clientForwarders(scene, spec, eth, { ...eth, port: 8546 }) : []),
    ]
    const members = nodes.map((one) => one.spec.address)
    const outside = others.map((one) => [one.spec.name, one.spec.address] as const)
    const proxies = new Map(isByGuards ? [] : outside)
    const units = [
      ...(route.proxies.includes(spec.name)
        ? [proxyUnit(scene, spec, { path: '/haproxy', hasIpv6: true })]
        : []),
      ...(isNode ? forwarders.map((one) => withSocket('demo', spec, one, { members, proxies })) : []),
    ]
    for (const { path, text } of units.flatMap(({ files }) => files)) write(path, text)
    const admitted = `5001 ${members.join(' ')}\n8331 ${[...members, ...new Map(outside).values()].join(' ')}\n`
    if (isNode)
      write(`${spec.paths.evha}/guard/admitted`, isByGuards ? admitted : `5001 ${members.join(' ')}\n`)
  }
  if (isNoted) await noteProxies(whole)
  const named = ({ spec, remote }: Host, name = spec.name) =>
    ({ name, typed: `root@${spec.address}`, written: spec.ssh, remote }) as NamedHost
  const members = nodes.map((host) => ({ at: named(host), found: { chain: 'demo', paths: host.spec.paths } }))
  return {
    dir,
    others,
    contextWith,
    findings: (more = '') => unlistedRoute(contextWith(more), nodes),
    /** Only `login` works at the other host. */
    init: (login = 'root@192.0.2.50', answer = '') =>
      clusterRoute(members as unknown as FoundMembers, 9090, undefined, {
        keys: {},
        ask: async (_port, missing) => answer || expect.fail(`it asks: ${missing}`),
        open: (name, typed) =>
          typed === login && others[0]
            ? Promise.resolve(named(others[0], name))
            : Promise.reject(blocked('no', '')),
      }),
  }
}

const own = JSON.stringify({ units: '/u', evha: '/srv/evha', run: '/run/e' })
const there = { host: '192.0.2.50', user: 'root' }

test.each([
  ['{ port: 9090, listen: 9190, proxies: [{ name: node-2 }, { name: node-3 }] }', {}],
  ['{ port: 9090, listen: "127.0.0.1:80", proxies: [{ name: node-1 }] }', { loopback: '127.0.0.1' }],
  [`{ port: 9090, listen: 80, proxies: [{ name: node-1 }, ${edge}] }`, { loopback: '::1' }],
  [`{ port: 6331, listen: 80, proxies: [{ name: node-1 }, ${edge.replace(' }', `, paths: ${own} }`)}] }`, {}],
  ['{ port: 8545, listen: 8645, proxies: [{ name: node-2 }] }', { db: 'evm-single' }],
  [`{ port: 8545, listen: 8545, proxies: [${edge}] }`, { db: 'evm-single' }],
])('init finds %s, and check prints it until the runbook has it', async (traffic, wish) => {
  const hosts = await installed(traffic, wish)
  expect((await hosts.init()).route).toEqual(
    parse(traffic.replace('"root@192.0.2.50"', JSON.stringify(there))),
  )
  expect(await hosts.findings()).toMatchObject([
    { level: 'blocks', cure: expect.stringContaining(`traffic: ${traffic}`) },
  ])
  expect(await hosts.findings(`traffic: ${traffic}`)).toEqual([])
})

test.each([
  [9090, { loopback: '127.0.0.1' }],
  [9090, { isByGuards: true }],
  [8545, { db: 'evm-single' }],
])('a proxy for port %i of which no member has a note is found by its address', async (port, wish) => {
  const hosts = await installed(`{ port: ${port}, listen: 80, proxies: [${edge}] }`, {
    ...wish,
    isNoted: false,
  })
  const proxies = [{ name: 'proxy-1', ssh: there, paths: hosts.others[0]?.spec.paths }]
  expect((await hosts.init()).route).toEqual({ port, listen: 80, proxies })
  await expect(hosts.init('ops@edge')).rejects.toThrow(/it asks: .* cannot log in to 192.0.2.50/)
  expect(await hosts.init('ops@edge', 'ops@edge')).toMatchObject({
    route: { port, listen: 80 },
    warnings: [],
  })
  expect(await hosts.findings()).toMatchObject([{ cure: expect.stringContaining('ssh: "root@192.0.2.50"') }])
  write(`${hosts.dir}/off`, '')
  expect(await hosts.findings()).toEqual([])
})

test('one proxy of two is missed until it is listed, and a retired one is forgotten', async () => {
  const listing = (more: string) => `{ port: 9090, listen: 80, proxies: [{ name: node-1 }${more}] }`
  const hosts = await installed(listing(`, ${edge}`))
  const [without, retired] = [listing(''), listing(`, ${edge.replace(' }', ', retired: true }')}`)]
  await noteProxies(hosts.contextWith(`traffic: ${without}`))
  expect(await hosts.findings(`traffic: ${without}`)).toMatchObject([{ cure: expect.stringContaining(edge) }])
  expect(await hosts.findings(`traffic: ${retired}`)).toEqual([])
  await noteProxies(hosts.contextWith(`traffic: ${retired}`))
  expect(await hosts.findings(`traffic: ${without}`)).toEqual([])
})
