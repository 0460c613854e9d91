// A member has the same files, whichever procedure has made it.

import { readFileSync } from 'node:fs'
import { expect } from 'vitest'
import { readConfig } from '../../../src/evnode/config/config.ts'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'
import { after, type Parts } from './parts.ts'

const config = '/var/lib/ev-node/config/evnode.yaml'
const unitFile = `/etc/systemd/system/${unit}`
const fullNode = (k: number) => `/ip4/10.0.0.${k}/tcp/7676/p2p/12D3KooW${String(k).repeat(22)}`

const read = (today: Day, k: number, path = config) => today.host(`node-${k}`).files.read(path) ?? ''

function edit(today: Day, k: number, from: string | RegExp, to: string, path = config): void {
  expect(read(today, k, path)).toMatch(from)
  today.host(`node-${k}`).files.write(path, read(today, k, path).replace(from, to))
}

const filesOn = (today: Day, ...members: number[]) =>
  members
    .flatMap((k) => [config, unitFile].map((path) => `==> node-${k}: ${path}\n${read(today, k, path)}`))
    .join('\n')

/** Recorded before the procedures had one function for these files. A run at a gate verifies them byte for byte. */
const recorded = (name: string) =>
  readFileSync(new URL(`../../fixtures/member-files/${name}.txt`, import.meta.url), 'utf8')

/** The sequencer has a comment, flags, a drop-in, a listener and a peer of its own; the runbook has another full node. */
async function migrated(today: Day, ...members: number[]): Promise<void> {
  edit(today, 1, 'peers: ""', `peers: ${fullNode(88)} # the explorer`)
  edit(today, 1, /$/, 'instrumentation:\n  prometheus_listen_addr: 10.0.0.1:26660\n')
  edit(today, 1, ' start ', ' start --evnode.da.block_time 3s --kv-endpoint 10.0.0.1:9090 ', unitFile)
  today.sim.source.files.makeDirs(`${unitFile}.d`)
  today.sim.source.files.write(`${unitFile}.d/10-limits.conf`, '[Service]\nLimitNOFILE=65536\n')
  await today.runOnHost('node-1', `systemctl daemon-reload; systemctl restart ${unit}`)
  await today.nextBlock()
  today.names(...members)
  today.set('p2p.fullNodes', [fullNode(99)])
  await today.migrated()
}

day('a migration makes the recorded files', { hosts: 5 }, async (today) => {
  await migrated(today, 1, 4, 5)
  expect(filesOn(today, 1, 4, 5)).toBe(recorded('migration'))
})

day('so does a bootstrap', { isBare: true }, async (today) => {
  today.set('p2p.fullNodes', [fullNode(99)])
  await today.expectExit(0, `bootstrap RUNBOOK ${confirm('bootstrap')}`)
  expect(filesOn(today, 1, 2, 3)).toBe(recorded('bootstrap'))
})

async function replaced(today: Day, leaver: number, members: number[], parts: Parts = {}): Promise<void> {
  await today.runOnHost(`node-${leaver}`, `systemctl disable ${unit}; systemctl stop ${unit}`)
  today.names(...members)
  await today.expectExit(0, `replace RUNBOOK ${confirm('replace')}`, parts)
}

/** The last number of each address in `p2p.peers`, by member. */
const peersOn = (today: Day, ...members: number[]) =>
  members.map((k) =>
    readConfig(read(today, k)).p2pPeers.map((peer) => Number(/\.(\d+)\/tcp/.exec(peer)?.[1])),
  )

day('two replacements leave the files of a migration', { hosts: 5 }, async (today) => {
  await migrated(today, 1, 2, 3)
  await replaced(today, 3, [1, 2, 4])
  await replaced(today, 2, [1, 4, 5])
  expect(filesOn(today, 1, 4, 5)).toBe(recorded('migration'))
})

day('so does the repair of a member that has lost them', { hosts: 5 }, async (today) => {
  await migrated(today, 1, 4, 5)
  await today.runOnHost('node-5', `systemctl stop ${unit}; rm ${config} ${unitFile}; systemctl daemon-reload`)
  await today.expectExit(0, `repair RUNBOOK node-5 ${confirm('repair')}`)
  expect(filesOn(today, 1, 4, 5)).toBe(recorded('migration'))
})

day("a replacement keeps a member's own peers and edits", { hosts: 5 }, async (today) => {
  await migrated(today, 1, 2, 3)
  const besideLeaver = fullNode(77).replace('77/tcp/7676', '3/tcp/7677')
  edit(today, 2, 'peers: /', `peers: ${fullNode(66)},/`)
  edit(today, 2, ' # the explorer', `,${besideLeaver} # ours\nlog:\n  level: warn`)
  await replaced(today, 3, [1, 2, 4])
  expect(peersOn(today, 1, 2, 4)).toEqual([
    [2, 4, 88, 99],
    [1, 4, 66, 88, 99, 3],
    [1, 2, 88, 99],
  ])
  expect(read(today, 2)).toContain(`${besideLeaver} # ours\nlog:\n  level: warn`)
})

day('members that come together list each other', { hosts: 5 }, async (today) => {
  await migrated(today, 1, 2, 3)
  today.names(1, 2, 3, 4, 5)
  await today.expectExit(0, `replace RUNBOOK ${confirm('replace')}`)
  expect(peersOn(today, 1, 4, 5)).toEqual([
    [2, 3, 4, 5, 88, 99],
    [1, 2, 3, 5, 88, 99],
    [1, 2, 3, 4, 88, 99],
  ])
})

/** An earlier release has no `peers` in its journal, and gives a new member the source and the source's peers. */
const asEarlierRelease = (today: Day, comer: number): Parts => ({
  layNew: (real) => ({
    apply: async (context) => {
      await real.apply(context)
      const [source] = readConfig(read(today, comer)).p2pPeers
      const peers = [source, ...readConfig(read(today, 1)).p2pPeers]
      edit(today, comer, /peers: \/\S+/, `peers: ${peers.join(',')}`)
      return {}
    },
  }),
})

const outdated = async (today: Day) =>
  (await today.check(0)).findings.filter(({ id }) => id === 'p2p-peers-outdated')

day(
  'check names the peers that an earlier release has left, and its cure works',
  { hosts: 5 },
  async (today) => {
    await migrated(today, 1, 2, 3)
    expect(await outdated(today)).toEqual([])
    await replaced(today, 3, [1, 2, 4], asEarlierRelease(today, 4))
    await replaced(today, 2, [1, 4, 5], asEarlierRelease(today, 5))
    expect(peersOn(today, 1, 4)).toEqual([
      [2, 3, 88, 99],
      [1, 2, 3, 88, 99],
    ])
    const [{ evidence = '', cure = '' } = {}] = await outdated(today)
    expect(evidence.match(/10\.0\.0\.\d+/g)).toEqual(['10.0.0.2', '10.0.0.3'])
    const restart = /evha restart [^`]*/.exec(cure)?.[0] ?? expect.fail(cure)
    await today.expectExit(0, `${restart} --node node-1 ${confirm('restart')}`)
    expect((await today.expectExit(4, restart)).said).toContain('p2p.peers')
    expect(await today.run(0, `resume ${confirm('restart')}`)).toMatchObject({ cure: { state: 'cured' } })
    expect(filesOn(today, 1, 4, 5)).toBe(recorded('migration'))
    expect(await outdated(today)).toEqual([])
  },
)

day('so does the next replacement', { hosts: 5 }, async (today) => {
  await migrated(today, 1, 2, 3)
  await replaced(today, 3, [1, 2, 4], asEarlierRelease(today, 4))
  await replaced(today, 4, [1, 2, 5])
  expect(peersOn(today, 1, 2, 5)).toEqual([
    [2, 5, 88, 99],
    [1, 5, 88, 99],
    [1, 2, 88, 99],
  ])
})

day('a peer that answers, or that the runbook names, is no former member', { hosts: 5 }, async (today) => {
  await migrated(today, 1, 2, 3)
  const silent = fullNode(66)
  edit(today, 2, /peers: \/[^,]+/, `peers: ${silent}`)
  expect(await outdated(today)).toHaveLength(1)
  today.set('p2p.fullNodes', [silent])
  expect(await outdated(today)).toEqual([])
  // In the simulation only a member's Raft port answers.
  edit(today, 2, silent, silent.replace('66/tcp/7676', '2/tcp/5001'))
  expect(await outdated(today)).toEqual([])
})

day(
  'a replacement does not go on with a unit that differs from the one it has made',
  { hosts: 5 },
  async (today) => {
    today.names(1, 2, 3)
    await today.migrated()
    today.names(1, 2, 3, 4, 5)
    const edits = after(() => today.runOnHost('node-4', `echo Restart=no >> ${unitFile}`))
    const { said } = await today.expectExit(1, `replace RUNBOOK ${confirm('replace')}`, { layNew: edits })
    expect(said).toContain(`node-4: ${unitFile} does not have the planned content`)
  },
)
