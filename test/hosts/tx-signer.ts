// A chain whose node signs its own submissions. The node is a double there: a key is a file with its passphrase, and the
// consensus endpoint is a second port of DA.

import { expect } from 'vitest'
import { quoteAll } from '../../src/base/quote.ts'
import { pauseDa, resumeDa } from '../../src/host/guard/member-guard.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { writes } from '../fixes.ts'
import { includesHead, leaderOf, makesBlocks } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { check, expectExit, goesAlone, migrates, toFinishGate } from '../site/operator.ts'
import { invocationOn, onAll, runOnHost } from '../site/site.ts'
import { stack, writeRunbook } from './compose-stack.ts'
import { unit } from './found-chain.ts'
import { addressOf, type Hosts } from './hosts.ts'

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

/** With flags, as the node's guide has it. `da.address` only reads. */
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
}

/** With settings in evnode.yaml that name the container's own paths, and a service of its project. */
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
  await runOnHost(
    hosts,
    'node-1',
    `cd ${stack.folder} && docker compose exec -T ${stack.service} sh -c '${lays}' && docker compose restart -t 20 ${stack.service}`,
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

  if (!isInCompose)
    stage('a pause of DA refuses the endpoint; without that endpoint no member is stopped', async (hosts) => {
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
      const before = await Promise.all(hosts.names.map((host) => invocationOn(hosts, host)))
      const ids = (await check(hosts)).blockers.map(({ id }) => id)
      expect(ids).toContain('tx-signer-unreachable')
      const { said } = await expectExit(hosts, 3, 'rollback', 'rollback', 'finality')
      expect(said).toContain(`no connection to the consensus endpoint ${endpoint}`)
      expect(await Promise.all(hosts.names.map((host) => invocationOn(hosts, host)))).toEqual(before)
      await opensEndpoint(hosts)
      await includesHead(hosts)
    })

  stage('a rollback stays final, and leaves the keyring only on the sequencer', async (hosts) => {
    await goesAlone(hosts, 'rollback', 'rollback')
    await makesBlocks(hosts, 'node-1')
    await includesHead(hosts, ['node-1'])
    expect((await holders(hosts, passphrase)).map(Boolean)).toEqual([true, false, false])
  })
}
