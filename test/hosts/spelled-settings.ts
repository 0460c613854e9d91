// The sequencer's settings are spelled in ways that only the node's own reader takes as meant.
import { expect } from 'vitest'
import { configValues } from '../../src/evnode/config/text.ts'
import { followerOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { blocker, check, expectExit, migrates } from '../site/operator.ts'
import { onAll, runOnHost, until } from '../site/site.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { binary, config } from './fixes/acts.ts'
import { environment } from './found-chain.ts'
import { addressOf, type Hosts, homeOf } from './hosts.ts'
import { home } from './worlds.ts'

/** JavaScript reads the namespace as Infinity, rounds the one for data and the token, and takes the attempts for decimal. */
const odd = `raft.enable: false
da.namespace: 00000000000000000000000000000000000000000006465766e6574
da.data_namespace: 0x1234567890abcdef # ours
da.auth_token: &token 12345678901234567
da.tx_signer.grpc_auth_token: *token
da.max_submit_attempts: 0123
`
const announced = `/ip4/${addressOf('node-1')}/tcp/7676`
const ofLaterNodes = `p2p.announce_addresses: ${announced}\ndb_badger_options: compression=none\n`

export const intake = `${addressOf('node-1')}:9090`
/** The stop follows right after a block, so the next transaction must be in the queue within milliseconds. */
const sends = `setInterval(() => fetch('http://${intake}/tx', { method: 'POST', body: 'at=' + Date.now() }).catch(() => {}), 10)`

const namespacesOn = (hosts: Hosts, host: string) =>
  until(`the namespaces of ${host}`, async () => {
    const answer = await hosts.rpcOf(host).namespace()
    return answer.kind === 'ok' ? answer.value : undefined
  })

/** v1.2.3 has none of the later settings, and reads no variable. */
const isLater = async (hosts: Hosts) =>
  (await runOnHost(hosts, 'node-1', `${binary} start --help`)).stdout.includes('db_compactors')

const restartsWith = (hosts: Hosts, host: string, edit: string) =>
  runOnHost(hosts, host, `${edit} && systemctl restart ev-node`)

const only = (hosts: Hosts, ...names: string[]): Hosts => ({
  ...hosts,
  names,
  runbook: withSomeNodes(hosts.runbook, ...names),
})

export function withSpelledSettings(onFive: Stage<Hosts>): void {
  const stage: Stage<Hosts> = (name, work) =>
    onFive(name, (hosts, witness) => work(only(hosts, 'node-1', 'node-2', 'node-3'), witness))
  // The chain begins anew, because the witness looks for all its blocks in one pair of namespaces.
  stage(
    'the sequencer starts with dotted keys, a merge key, an alias, bare numbers and a last `---`',
    async (hosts) => {
      const later = await isLater(hosts)
      const without =
        '/^ *([a-z_]*namespace|[a-z_]*auth_token|max_submit_attempts|scrape_interval|announce_addresses|db_badger_options|enable):/d'
      const merged = '/^log:/,/^[a-z]/{/level:/d}; /^log:/a\\  <<: { level: info }'
      await runOnHost(hosts, 'node-1', `sed -Ei -e '${without}' -e '${merged}' ${config}`)
      await runOnHost(
        hosts,
        'node-1',
        `cat >> ${config}`,
        `${odd}node.scrape_interval: 5ms\n${later ? ofLaterNodes : ''}---\n`,
      )
      await runOnHost(hosts, 'node-1', `systemctl stop ev-node; rm -r ${home}/data; systemctl start ev-node`)
      await makesBlocks(hosts, 'node-1')
    },
  )

  stage('a store that a variable has moved is named, and a line that systemd drops is not', async (hosts) => {
    const lines = `testapp_LOG.LEVEL=info\n${(await isLater(hosts)) ? 'testapp_DB_PATH=db\n' : ''}`
    await runOnHost(hosts, 'node-1', `cat >> ${environment}`, lines)
    expect((await check(hosts)).blockers.map(({ id }) => id)).toEqual(
      lines.includes('DB_PATH') ? ['database-outside-home'] : [],
    )
    await runOnHost(hosts, 'node-1', `sed -i /DB_PATH/d ${environment}`)
  })

  stage('forced inclusion in a dotted key is seen', async (hosts) => {
    await runOnHost(hosts, 'node-1', `sed -i '1i da.forced_inclusion_namespace: x' ${config}`)
    expect((await check(hosts)).blockers.map(({ id }) => id)).toEqual(['forced-inclusion'])
    await runOnHost(hosts, 'node-1', `sed -i 1d ${config}`)
  })

  // On a later node the store's tables are not compressed.
  stage('`--confirm commit` alone does not approve a leftover queue', async (hosts) => {
    await runOnHost(hosts, 'da', `systemd-run -q --unit=users /opt/evha/node -e "${sends}"`)
    const { said } = await expectExit(hosts, 5, 'migrate RUNBOOK', 'cutover', 'commit')
    expect(said).toContain("the old sequencer's queue has transactions")
    expect(said).toContain(`counts only together with --confirm queue=${hosts.chain}`)
    await runOnHost(hosts, 'da', 'systemctl stop users')
    await makesBlocks(hosts, 'node-1')
  })

  stage('the members publish where the sequencer did, and only it announces its address', async (hosts) => {
    const later = await isLater(hosts)
    const before = await namespacesOn(hosts, 'node-1')
    expect(before.data).not.toBe(before.header)
    await migrates(hosts, 'resume')
    for (const host of hosts.names) expect(await namespacesOn(hosts, host), host).toEqual(before)
    const texts = await onAll(hosts, `cat ${config}`)
    for (const text of texts) expect(text).toContain(odd.replace('false', 'true'))
    expect(texts.map((text) => /announce_addresses:.*tcp/.test(text))).toEqual([later, false, false])
    if (!later) return
    const tuned = ['db_compactors=3', 'db_value_threshold=2048', 'db_badger_options=compression=snappy']
    await expectExit(hosts, 0, `restart RUNBOOK --config ${tuned.join(' --config ')}`, 'restart')
    for (const text of await onAll(hosts, `cat ${config}`))
      expect(
        tuned.map((one) => one.replace(/=.*/, '')).map((key) => `${key}=${configValues(text).get(key)}`),
      ).toEqual(tuned)
  })

  stage(
    'a follower with another namespace does not start; without a record it is not made leader',
    async (hosts) => {
      const [leader, member] = [await leaderOf(hosts), await followerOf(hosts)]
      await runOnHost(
        hosts,
        member,
        `sed -i s/0x1234567890abcdef/other/ ${config} && ! systemctl restart ev-node`,
      )
      expect(await blocker(hosts, /its fence refuses its start/)).toMatchObject({ host: member })
      await restartsWith(hosts, member, 'rm /var/lib/evha/namespaces && systemctl reset-failed ev-node')
      await namespacesOn(hosts, member)
      expect(await blocker(hosts, /da\.data_namespace/)).toMatchObject({
        id: 'settings-differ',
        host: member,
      })
      const { code } = await hosts.evha(
        ...['restart', hosts.runbook, '--leader', member, '--confirm', `restart=${hosts.chain}`],
      )
      expect([code === 0, await leaderOf(hosts)]).toEqual([false, leader])
      await hosts.evha('abort')
      await restartsWith(hosts, member, `sed -i 's/other # ours/0x1234567890abcdef # ours/' ${config}`)
      await makesBlocks(hosts)
    },
  )

  onFive('a new member gets the same namespaces, and not the address that node-1 announces', async (five) => {
    const hosts = only(five, 'node-1', 'node-2', 'node-4')
    await runOnHost(hosts, 'node-3', 'systemctl disable -q --now ev-node')
    await expectExit(hosts, 0, 'replace RUNBOOK', 'replace')
    expect(await namespacesOn(hosts, 'node-4')).toEqual(await namespacesOn(hosts, 'node-1'))
    const { stdout } = await runOnHost(hosts, 'node-4', `cat ${homeOf('node-4')}/config/evnode.yaml`)
    expect(stdout).not.toMatch(/announce_addresses:.*tcp/)
  })
}
