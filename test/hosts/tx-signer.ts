// A chain whose node signs its own submissions. The node is a double there: a key is a file with its passphrase, and the
// consensus endpoint is a second port of DA.

import { expect } from 'vitest'
import { quoteAll } from '../../src/base/quote.ts'
import { pauseDa, resumeDa } from '../../src/host/guard/member-guard.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { writes } from '../fixes.ts'
import { includesHead, leaderOf, makesBlocks } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { blocker, check, expectExit, goesAlone, migrates, toFinishGate } from '../site/operator.ts'
import { invocationOn, onAll, runOnHost } from '../site/site.ts'
import { stack, writeRunbook } from './compose-stack.ts'
import { unit } from './found-chain.ts'
import { addressOf, type Hosts } from './hosts.ts'
import { slowDaOf } from './slow-da.ts'

const passphrase = 'of-the-da-keyring'
const token = 'of-the-consensus-endpoint'
const endpoint = `${addressOf('da')}:9099`
const home = '/var/lib/ev-node'
const passphraseFile = '/etc/ev-node/da-passphrase'

const opensEndpoint = (hosts: Hosts) =>
  runOnHost(
    hosts,
    'da',
    'systemd-run -q --collect --unit=consensus systemd-socket-activate -l 9099 /usr/lib/systemd/systemd-socket-proxyd 127.0.0.1:7980',
  )

/** With flags, as the node's guide has it. `da.address` only reads, and its account is empty. */
async function signsUnderSystemd(hosts: Hosts): Promise<void> {
  await opensEndpoint(hosts)
  const flags = Object.entries({
    address: `http://${addressOf('da')}:7980/reads-only`,
    'tx_signer.enabled': true,
    'tx_signer.grpc_address': endpoint,
    'tx_signer.grpc_auth_token': token,
    'tx_signer.key_name': 'payer',
    'tx_signer.passphrase_file': passphraseFile,
  }).map(([key, value]) => `--evnode.da.${key}=${value}`)
  await runOnHost(
    hosts,
    'node-1',
    `set -e; mkdir -p ${home}/keys/keyring-file; echo ${passphrase} | tee ${passphraseFile} > ${home}/keys/keyring-file/payer.info
     chown -R ev-node ${home}/keys ${passphraseFile}; chmod 600 ${unit} ${passphraseFile} ${home}/keys/*/*
     sed -i 's| start | start ${flags.join(' ')} |' ${unit}; systemctl daemon-reload; systemctl restart ev-node`,
  )
  await slowDaOf(hosts).set({ emptyFor: hosts.names.map(addressOf) })
}

/** With settings in evnode.yaml that name the container's own paths and a service of its project, and with dotted variables. */
async function signsInCompose(hosts: Hosts): Promise<void> {
  const inside = '/root/.testapp'
  const settings = Object.entries({
    enabled: true,
    grpc_address: 'local-da:7980',
    key_name: 'payer',
    keyring_dir: `${inside}/ring`,
    passphrase_file: `${inside}/da/passphrase.txt`,
  }).map(([key, value]) => `da.tx_signer.${key}: ${value}\n`)
  const lays = `set -e; cd ${inside}; mkdir -p ring/keyring-file da; echo ${passphrase} > da/passphrase.txt
    echo ${passphrase} > ring/keyring-file/payer.info; chmod 600 da/* ring/*/*; cat >> config/evnode.yaml`
  // The shell of the image's entrypoint would drop a variable with a dot.
  const direct = `entrypoint: [testapp, start, --home=${inside}, ${[
    'node.aggregator=true',
    'node.block_time=1s',
    'da.address=http://local-da:7980',
    'da.namespace=hosts-namespace',
    `signer.passphrase_file=${inside}/passphrase.txt`,
  ].map((flag) => `"--evnode.${flag}"`)}]`
  await runOnHost(
    hosts,
    'node-1',
    `set -e; cd ${stack.folder}; docker compose exec -T ${stack.service} sh -c '${lays}'
     sed -i 's/ level: .*/ level: error/' $(docker volume inspect -f '{{.Mountpoint}}' evolve_node-data)/config/evnode.yaml
     sed -i -e 's|command: start|${direct}|' -e '/BLOCK_TIME:/a\\      testapp_LOG.LEVEL: info\\n      testapp_LOG.FORMAT: json' docker-compose.yml
     docker compose up -d -t 20 ${stack.service}`,
    settings.join(''),
  )
  await hosts.on(
    'node-1',
    `cd ${stack.folder} && until docker compose logs --since 5s | grep -q 'produced block'; do sleep 1; done`,
  )
  await writeRunbook(hosts, '--yes')
}

const holders = (hosts: Hosts, text: string, condition = '') =>
  onAll(
    hosts,
    `find /etc /opt/ev-node /run/evha /var/lib -xdev -type f -size -2M ${condition} -exec grep -lF ${text} {} + 2>/dev/null; :`,
  )

const invocations = (hosts: Hosts) => Promise.all(hosts.names.map((host) => invocationOn(hosts, host)))

/** Types a command that must refuse before it stops a member, and returns what it said. */
async function refuses(hosts: Hosts, line: string, ...gates: string[]): Promise<string> {
  const before = await invocations(hosts)
  const { said } = await expectExit(hosts, 3, line, ...gates)
  expect(await invocations(hosts)).toEqual(before)
  return said
}

export function withTxSigner(stage: Stage<Hosts>, isInCompose: boolean): void {
  stage(
    'the sequencer signs its own submissions',
    async (hosts) => {
      await (isInCompose ? signsInCompose : signsUnderSystemd)(hosts)
      await writes({ 'copy.passphrase': true })(hosts, '')
      await makesBlocks(hosts, 'node-1')
    },
    'no finality',
  )

  stage('it migrates with its keyring, and evha shows no secret', async (hosts) => {
    expect((await check(hosts)).blockers).toEqual([])
    const { said } = await migrates(hosts, 'migrate RUNBOOK', toFinishGate)
    expect(said + (await expectExit(hosts, 0, 'report --commands')).said).not.toMatch(
      `${token}|${passphrase}`,
    )
    for (const secret of [token, passphrase])
      expect(await holders(hosts, secret, '-perm /044')).toEqual(['', '', ''])
    await includesHead(hosts)
  })

  stage('its leader is killed, and the next one makes the blocks final', async (hosts) => {
    await runOnHost(hosts, await leaderOf(hosts), 'systemctl kill --signal=SIGKILL ev-node || :')
    await makesBlocks(hosts)
    await includesHead(hosts)
  })

  if (isInCompose) inCompose(stage)
  else underSystemd(stage)
}

async function rollsBack(hosts: Hosts): Promise<void> {
  await goesAlone(hosts, 'rollback', 'rollback')
  await makesBlocks(hosts, 'node-1')
  await includesHead(hosts, ['node-1'])
  expect((await holders(hosts, passphrase)).map(Boolean)).toEqual([true, false, false])
}

function inCompose(stage: Stage<Hosts>): void {
  stage('the members log as the dotted variables say, and not as their files do', async (hosts) => {
    const { home } = loadRunbook(hosts.runbook).source
    for (const text of await onAll(hosts, `cat ${home}/config/evnode.yaml`))
      expect(text).toContain('level: error')
    for (const log of await onAll(hosts, 'docker logs --tail 200 ev-node-member 2>&1'))
      expect(log).toContain('"level":"info"')
  })

  stage(
    "a rollback keeps the signer's new key, and leaves the keyring only on the sequencer",
    async (hosts) => {
      const { home } = loadRunbook(hosts.runbook).source
      const config = `${home}/config/evnode.yaml`
      await runOnHost(
        hosts,
        'node-1',
        `cd ${home}/ring/keyring-file && cp -p payer.info next.info && sed -i 's/key_name: payer/key_name: next/' ${config}`,
      )
      await rollsBack(hosts)
      expect((await runOnHost(hosts, 'node-1', `cat ${config}`)).stdout).toContain('key_name: next')
    },
  )
}

function underSystemd(stage: Stage<Hosts>): void {
  const noEndpoint = `no connection to the consensus endpoint ${endpoint}`

  stage('a pause of DA refuses the endpoint; without that endpoint no rollback begins', async (hosts) => {
    const spec = loadRunbook(hosts.runbook).nodes[1] ?? expect.fail()
    const asNode = (port: number) =>
      hosts.on(
        'node-2',
        `runuser -u ev-node -- curl -s -m 3 --noproxy '*' http://${addressOf('da')}:${port}/reads-only -d '{}'`,
      )
    await runOnHost(hosts, 'node-2', 'bash -s', quoteAll(pauseDa(spec).argv))
    expect([(await asNode(9099)).code, (await asNode(7980)).code]).toEqual([7, 0])
    await runOnHost(hosts, 'node-2', 'bash -s', quoteAll(resumeDa(spec).argv))

    await runOnHost(hosts, 'da', 'systemctl stop consensus')
    expect((await check(hosts)).blockers.map(({ id }) => id)).toContain('tx-signer-unreachable')
    expect(await refuses(hosts, 'rollback', 'rollback', 'finality')).toContain(noEndpoint)
    await opensEndpoint(hosts)
    await includesHead(hosts)
  })

  stage('a rollback stays final, and leaves the keyring only on the sequencer', rollsBack)

  stage('it migrates to the end', (hosts) => migrates(hosts))

  stage('`restart` stops no member while two lack the passphrase, or the endpoint is down', async (hosts) => {
    const leader = await leaderOf(hosts)
    // The member that has its file would be the first to stop.
    const [first] = hosts.names.filter((host) => host !== leader)
    const onTwo = (command: string) =>
      Promise.all(hosts.names.flatMap((host) => (host === first ? [] : runOnHost(hosts, host, command))))
    await onTwo(`mv ${passphraseFile} /root/aside`)
    expect(await refuses(hosts, 'restart RUNBOOK', 'restart')).toContain(`without ${passphraseFile}`)
    await hosts.evha('abort')
    await onTwo(`mv /root/aside ${passphraseFile}`)

    await runOnHost(hosts, 'da', 'systemctl stop consensus')
    expect(await refuses(hosts, 'restart RUNBOOK', 'restart')).toContain(noEndpoint)
    await opensEndpoint(hosts)
    await hosts.evha('abort')
    await includesHead(hosts)
  })

  stage("the signer's account is empty: check claims no funds, and blocks by the outcome", async (hosts) => {
    // The endpoint's calls come from DA's own host. The account of `da.address` has funds from now on.
    await slowDaOf(hosts).set({ emptyFor: ['127.0.0.1'] })
    await blocker(hosts, /no block after \d+ reaches DA/)
    const { findings, facts } = await check(hosts)
    expect(findings.map(({ id }) => id)).toContain('tx-signer-unchecked')
    expect(facts.join()).toContain('No member starts while its consensus endpoint is down')
    expect(JSON.stringify([findings, facts])).not.toMatch(/funds (last|for)/)
    await slowDaOf(hosts).set({ emptyFor: [] })
    await includesHead(hosts)
  })
}
