// @module-tag safety
// Chains that differ from the guide's: by their surroundings, or by a second chain beside them.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { inTurn, on, tries, writes } from '../fixes.ts'
import { makesBlocks, oneChain } from './blocks.ts'
import { writeRunbook } from './compose-stack.ts'
import { addsLine, binary, copies, daUrl, dropsLine } from './fixes/acts.ts'
import { passphrase } from './found-chain.ts'
import { addressOf, confirm, did, type Hosts, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'
import { home } from './worlds.ts'

const checked = async (hosts: Hosts) =>
  JSON.parse((await hosts.evha('check', hosts.runbook, '--json')).stdout) as CheckReport

const authority = '/usr/local/share/ca-certificates/da.crt'
const daBehindTls = `openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=da -addext subjectAltName=IP:${addressOf('da')} -keyout /root/da.pem -out ${authority}
cat ${authority} >> /root/da.pem
printf 'listen da\\n bind :443 ssl crt /root/da.pem\\n server da 127.0.0.1:7980\\n' > /root/da.cfg
systemd-run /usr/sbin/haproxy -f /root/da.cfg`

hostsTest('check names what would fail on a member, and a Cosmos chain', { tags: 'shard-2' }, () =>
  withHosts(3, async (hosts) => {
    await tries(hosts, [
      {
        breaks: inTurn(addsLine('Service', 'ProtectHome=true'), writes({ 'nodes.2.home': '/home/chain' })),
        says: /^node-3: ProtectHome= hides \/home\/chain/,
        fix: ['take ProtectHome= out', dropsLine('ProtectHome')],
      },
      {
        breaks: writes({ 'copy.passphrase': true, 'nodes.1.passphraseFile': '/run/secrets/passphrase' }),
        says: /^node-2: \/run\/secrets\/passphrase would lie in memory/,
        fix: ['passphraseFile', writes({ 'nodes.1.passphraseFile': passphrase })],
      },
      {
        breaks: inTurn(
          on('da', daBehindTls),
          writes({ 'nodes.2.da': { address: `https://${addressOf('da')}` } }),
        ),
        says: /^node-3: it does not trust the certificate of DA/,
        fix: [authority, inTurn(copies(authority, 'da', 'node-3'), on('node-3', 'update-ca-certificates'))],
      },
      {
        breaks: inTurn(
          on('node-1', 'ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0'),
          writes({
            'p2p.fullNodes': [
              '/ip4/172.17.0.3/tcp/7676/p2p/12D3KooWLqKXq6LMCqoZhkfvTNbqxHg3YB9QTKMtCLrE4oXbkbQa',
            ],
          }),
        ),
        says: /only its own Docker network knows the full node/,
        fix: ['take the line out', writes({ p2p: undefined })],
      },
    ])
    await did(
      hosts,
      'node-1',
      `cd ${home}/config; rm signer.json; echo '{"chain_id":"gm-1","app_state":{}}' > genesis.json`,
    )
    expect((await checked(hosts)).findings.map(({ id }) => id)).toEqual(['cosmos-chain'])
  }),
)

const second = `--home /var/lib/ev-test --evnode.node.aggregator=true --evnode.signer.passphrase_file ${passphrase}`
const secondChain = `set -e; install -d -o ev-node -g ev-node -m 750 /var/lib/ev-test
runuser -u ev-node -- ${binary} init ${second} --chain_id test-1
cat > /etc/systemd/system/ev-test.service <<UNIT
[Service]
User=ev-node
LogNamespace=test
ExecStart=${binary} start ${second} --evnode.rpc.address=127.0.0.1:7332 --evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7677 --evnode.da.address=${daUrl} --evnode.da.namespace=test
Restart=always
[Install]
WantedBy=multi-user.target
UNIT
systemctl enable --now ev-test`

hostsTest(
  'two chains on the same three hosts are migrated and restarted',
  { tags: 'shard-6', timeout: 900_000 },
  () =>
    withHosts(
      3,
      async (main) => {
        // The usual `evha` would take the other chain's node for something that a run has left.
        const first: Hosts = { ...main, evha: (...args) => main.start(...args).ended }
        const other: Hosts = {
          ...first,
          chain: 'test-1',
          runbook: join(main.stateDir, 'test.yaml'),
          rpcPort: 7332,
        }
        const does = async (chain: Hosts, verb: string, ...gates: string[]) => {
          const { code, stdout, stderr } = await chain.evha(verb, chain.runbook, ...confirm(chain, ...gates))
          expect(code, stdout + stderr).toBe(0)
        }
        const filesOfFirst = () =>
          Promise.all(
            main.names.map(
              async (host) =>
                (
                  await did(
                    main,
                    host,
                    'systemctl cat ev-node; cd /var/lib/evha; ls . permits; grep -s . decision || :',
                  )
                ).stdout,
            ),
          )
        await does(first, 'migrate', 'cutover', 'commit', 'finish')
        const before = await filesOfFirst()
        await did(main, 'node-1', secondChain)
        await makesBlocks(other, 'node-1')
        await writeRunbook(other, '--unit', 'ev-test', '--raft-port', '5002')

        const written = readFileSync(other.runbook, 'utf8')
        await writes({ 'nodes.0.paths': undefined })(other, '')
        expect((await checked(other)).findings.map(({ id }) => id)).toEqual(['paths-of-other-chain'])
        writeFileSync(other.runbook, written)

        await does(other, 'migrate', 'cutover', 'commit', 'finish')
        const file = join(main.stateDir, 'passphrase')
        writeFileSync(file, 'another')
        const shared = await other.evha('restart', other.runbook, '--passphrase-file', file)
        expect([shared.code, shared.stderr]).toEqual([3, expect.stringContaining('ev-node.service')])
        await does(other, 'restart', 'restart')
        expect(await filesOfFirst()).toEqual(before)
        await does(first, 'restart', 'restart')
        for (const chain of [first, other]) {
          await does(chain, 'check')
          await oneChain(chain, main.names)
        }
      },
      { evhaMs: 400_000 },
    ),
)
