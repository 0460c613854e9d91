// Whom the forwarders of node-1 admit, and what `check` says about them. The set-up `strangers` of `there-and-back` measures NAT.
import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { runbookFromText } from '../../src/runbook/load.ts'
import type { Host, NodesContext } from '../../src/step-kit/step.ts'
import { admittedOn } from '../../src/traffic/forwarders/admitted.ts'
import { routeOn } from '../../src/traffic/forwarders/drift.ts'
import { trafficFindings } from '../../src/traffic/route-findings.ts'
import { recording } from '../remote/recording.ts'

const unit = 'evha-forward-demo-7331.socket'
const listens = (rule: string) => `forwarder ${unit}\nlistens ${unit} 192.0.2.1:8331 7331 ${rule}\n`
const ruled = (...proxies: string[]) =>
  `${listens('loaded')}admits ${unit} 192.0.2.1 8331 192.0.2.1 192.0.2.2 192.0.2.3 ${proxies.join(' ')}\n`
const edge = '{ name: edge, ssh: root@192.0.2.50 }'

/** node-4 has replaced node-3, and no node runs. node-1 prints `route`, and sees every proxy at `seen`; `lost` does not answer. */
function contextWith(proxies: string, route: string, { lost = '', seen = '192.0.2.50' } = {}): NodesContext {
  const runbook = runbookFromText(
    `version: 1\nchain: demo\nnode: { binary: /bin/node, home: /home, db: testapp }\nsource: node-1\nnodes:
${[1, 2, 4].map((k) => `  - { name: node-${k}, ssh: root@192.0.2.${k}, address: 192.0.2.${k} }`).join('\n')}
traffic: { ${proxies && 'port: 9090, listen: 80, '}proxies: [${proxies}] }`,
    'test',
  )
  const hostOf = (spec: Host['spec']): Host => {
    const answers: Record<string, string> = {
      'look for proxies and forwarders': spec.name === 'node-1' ? route : '',
      'find the addresses from which it reaches the members': `192.0.2.1 src ${spec.address}`,
      'see who connects to its forwarder': `${seen} 1`,
    }
    const remote = recording(spec.name, ({ says }) =>
      spec.name === lost ? { exitCode: 255 } : { stdout: answers[says] ?? '' },
    )
    return { spec, remote: { ...remote, tunnel: async () => new PassThrough() } }
  }
  const nodes = runbook.nodes.map(hostOf)
  const { signal } = new AbortController()
  const time = { signal, now: () => 0, sleep: () => new Promise(setImmediate) }
  const others = runbook.traffic.hosts.map(hostOf)
  return { runbook, nodes, source: nodes[0], others, ...time } as unknown as NodesContext
}

async function admitted(...given: Parameters<typeof contextWith>) {
  const context = contextWith(...given)
  const { members, proxies } = await admittedOn(
    context,
    context.source,
    await routeOn(context, context.source),
  )
  expect(members).toEqual(['192.0.2.1', '192.0.2.2', '192.0.2.4'])
  return Object.fromEntries(proxies)
}

test('a new proxy is admitted, and a replaced member and its proxy no longer', async () => {
  expect(await admitted(edge, ruled('node-3=192.0.2.3'))).toEqual({ edge: '192.0.2.50' })
})

test('a proxy keeps its address while it is lost, or while the runbook lacks it', async () => {
  const kept = { edge: '198.51.100.7' }
  const route = ruled('edge=198.51.100.7')
  expect(await admitted(edge, route, { lost: 'edge' })).toEqual(kept)
  expect(await admitted('{ name: node-1 }', `${route}noted edge 9090 :80 root@192.0.2.50\n`)).toEqual(kept)
})

test('a forwarder in use gets no first rule that might lack a proxy', async () => {
  await expect(admitted(edge, listens(''), { lost: 'edge' })).rejects.toThrow(/edge does not say/)
  await expect(admitted(edge, listens(''), { seen: '203.0.113.9' })).rejects.toThrow(/from one address/)
})

test.each([
  ['with its proxy', edge, true],
  ['without its proxy', '', false],
])(
  'check blocks on a forwarder without its rule while no node runs: a runbook %s',
  async (_, proxies, isFixed) => {
    const open = async (route: string) => {
      const found = await trafficFindings(contextWith(proxies, route), false)
      const blocked = found.filter(({ id, level }) => id === 'member-ports' && level === 'blocks')
      return [blocked.map(({ host }) => host), found.some(({ fix }) => fix !== undefined)]
    }
    expect(await open(listens(''))).toEqual([['node-1'], isFixed])
    expect(await open(listens('loaded'))).toEqual([[], false])
  },
)
