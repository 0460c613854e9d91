// @module-tag safety
// Variables of a unit under a host's systemd: how evha reads them, and what a migration makes of them.
import { expect } from 'vitest'
import { variablesOf } from '../../src/evnode/unit/environment.ts'
import { parseExecLine } from '../../src/evnode/unit/exec-start.ts'
import { givenWords } from '../../src/evnode/unit/surroundings.ts'
import { parseUnit, specifiersOf } from '../../src/evnode/unit/unit.ts'
import { heightOf, oneChain } from './blocks.ts'
import { dropIn, passphrase } from './found-chain.ts'
import {
  addressOf,
  confirm,
  did,
  type Hosts,
  homeOf,
  migrate,
  signedTwice,
  until,
  withHosts,
} from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

const file = `# of this host
A=one
 B = two words
C="a \\"quoted\\" \\$A \\x"
D='single \\n' tail
E=a\\ b\\
c # no comment
export F=never
G="two
lines"
H="x y" 'z
H=--p 1 "2 3" 4\\ 5
; I=6
A=last
`

const lines = [
  '${A}|${B}|${C}|${D}|${E}|${F}|${G}',
  '$H',
  '"$H" x',
  '$A$B --x=$A --y=${A}',
  '$$A ${NOBODY} $NOBODY "${NOBODY}" end',
  '%n %N %p %i %h %S %t %%n',
  '${Z} ${LOGS_DIRECTORY} ${USER} ${HOME}',
]

const settings = 'User=ev-node\nLogsDirectory=evha-words\nEnvironment=A=unit "Z=of the unit"\n'

/** The words that a process got. */
async function asGiven(hosts: Hosts, line: string): Promise<readonly string[]> {
  const text = `[Service]\nType=oneshot\n${settings}EnvironmentFile=/etc/words.env\nStandardOutput=truncate:/run/words.out\nExecStart=/usr/bin/printf '<%%s>\\\\0' ${line}\n`
  await did(hosts, 'node-1', 'cat > /run/systemd/system/words@main.service', text)
  await did(hosts, 'node-1', 'systemctl daemon-reload && systemctl start words@main.service')
  const said = await did(hosts, 'node-1', 'base64 -w 0 /run/words.out')
  return Buffer.from(said.stdout, 'base64').toString().split('\0').slice(0, -1)
}

function asTaken(line: string): readonly string[] {
  const specifiers = specifiersOf('words@main.service')
  const login = { USER: 'ev-node', HOME: '/var/lib/ev-node' }
  const variables = variablesOf(parseUnit(`[Service]\n${settings}`, [], { specifiers }), login, [file])
  const { words } = parseExecLine(`/usr/bin/printf ${line}`)
  return givenWords(words.slice(1), { specifiers, variables }).map(({ text }) => `<${text}>`)
}

const home = homeOf('node-1')
const secrets = '/etc/ev-node/secrets.env'
const keys = '/etc/ev-node/keys'
const token = 'eyJhbGciOi.of-this-test'

hostsTest(
  'variables mean the same as for systemd, and a chain that needs them is migrated and rolled back',
  { tags: 'shard-11' },
  () =>
    withHosts(3, async (hosts) => {
      await did(hosts, 'node-1', 'cat > /etc/words.env', file)
      for (const line of lines) expect(asTaken(line), line).toEqual(await asGiven(hosts, line))

      await did(
        hosts,
        'node-1',
        `install -m 640 -g ev-node /dev/stdin ${secrets}`,
        `DA_AUTH_TOKEN=${token}\n`,
      )
      await did(
        hosts,
        'node-1',
        `install -d -o ev-node -m 700 ${keys} && cp -p ${home}/config/signer.json ${keys}/ && echo '{}' > ${home}/config/signer.json`,
      )
      const command = `/usr/local/bin/testapp start --home=${home} --evnode.node.aggregator --evnode.node.block_time 1s --evnode.da.address http://${addressOf('da')}:7980 --evnode.signer.passphrase_file ${passphrase} --evnode.signer.signer_path ${keys} --evnode.da.auth_token \${DA_AUTH_TOKEN} --evnode.log.format json`
      await did(
        hosts,
        'node-1',
        `cat >> ${dropIn} && systemctl daemon-reload && systemctl restart ev-node.service`,
        `EnvironmentFile=${secrets}\nExecStart=\nExecStart=${command}\n`,
      )
      await did(hosts, 'da', 'cat > /opt/evha/da.token', token)
      await until('the RPC of the sequencer', async () => await heightOf(hosts, 'node-1'))

      const { code, report, stderr } = await migrate(hosts, 'cutover', 'commit')
      expect(report, stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3, forks: [] })
      expect(code).toBe(4)
      for (const host of ['node-2', 'node-3']) {
        const laid = await did(hosts, host, `stat -c '%a %U:%G' ${secrets} && cat ${secrets}`)
        expect(laid.stdout, host).toBe(`640 root:ev-node\nDA_AUTH_TOKEN=${token}\n`)
      }
      await oneChain(hosts, hosts.names)
      const before = (await heightOf(hosts, 'node-1')) ?? 0
      const back = await hosts.evha('rollback', ...confirm(hosts, 'rollback'))
      expect(back.code, back.stderr).toBe(5)
      await until('a block of the single sequencer', async () =>
        ((await heightOf(hosts, 'node-1')) ?? 0) > before ? true : undefined,
      )
      expect(signedTwice(hosts)).toEqual([])
    }),
)
