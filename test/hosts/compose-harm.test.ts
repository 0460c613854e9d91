// @module-tag safety
// What a chain in containers must survive: evha's own cures and leftovers, and the operator's housekeeping.
import { expect, test } from 'vitest'
import { quoteAll } from '../../src/base/quote.ts'
import { endFullNode } from '../../src/evm/warm-up/commands.ts'
import { storeTree } from '../../src/host/files/tree.ts'
import { packStore } from '../../src/host/transfer/store.ts'
import { render } from '../../src/remote/render.ts'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { hasReleased, releasedEvha, releases } from '../embedded/released-evha.ts'
import { chainOf, makesBlocks } from './blocks.ts'
import {
  attach,
  expectConfined,
  installPassphrase,
  openTokens,
  stack,
  startTimes,
  writeRunbook,
} from './compose-stack.ts'
import { confirm, did, type Hosts, hostsOf, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { composeTest } from './hosts-test.ts'

const launcher = '/opt/ev-node/testapp'

const containersOn = async (hosts: Hosts, host: string) =>
  (await did(hosts, host, 'docker ps --format "{{.Names}}"')).stdout
    .split('\n')
    .filter((name) => name.startsWith('ev-node-member'))
    .sort()

/** Starts a full node as the warm-up does, and returns the name of its container. */
async function startFullNode(hosts: Hosts, host: string): Promise<string> {
  const member = loadRunbook(hosts.runbook).source.home
  const home = `${member}/warm-up`
  await did(
    hosts,
    host,
    `set -e
mkdir -p ${home}
${launcher} init --home ${home} --chain_id ${hosts.chain} >/dev/null
cp ${member}/config/genesis.json ${home}/config/
systemd-run --quiet --unit=evha-warm-up-ev-node.service --property=KillMode=mixed ${launcher} start --home ${home} \\
  --evnode.rpc.address=127.0.0.1:27331 --evnode.p2p.listen_address=/ip4/127.0.0.1/tcp/27676 --evnode.da.address=http://10.78.0.11:7980`,
  )
  await until(
    'the full node',
    async () => (await hosts.on(host, 'ss -Hltn | grep -q :27331')).code === 0 || undefined,
  )
  return (await containersOn(hosts, host)).find((name) => /-\d+$/.test(name)) ?? ''
}

/** The container swaps a listed file for a link to a file of the host, just before evha reads it. */
async function linkLeadsNowhere(hosts: Hosts): Promise<void> {
  const tree = storeTree(loadRunbook(hosts.runbook).source)
  const inStore = (command: string) =>
    did(hosts, 'node-1', `docker exec -w /root/.testapp/data ${stack.container} sh -c '${command}'`)
  await did(hosts, 'node-1', 'echo secret of the host > /etc/host-only')
  await inStore('echo content of the store > plain; busybox ln -s /etc/host-only swapped')
  const pack = packStore(tree, ['data/plain', 'data/swapped'], false, 10_000)
  const { stdout } = await hosts.on('node-1', quoteAll(pack.argv), String(pack.stdin))
  expect(stdout).toContain('content of the store')
  expect(stdout).not.toContain('secret of the host')
  await inStore('rm plain swapped')
}

/** As in two public stacks: no --home, the passphrase in /tmp, and the only volume where the node does not write. */
const inNoVolume = (volumes: string, passphrase = 'mine') => `services:
  # The operator's comment.
  ${stack.service}:
    image: example/ev-node:main
    entrypoint: ["/bin/sh", "-c"]
    command:
      - |
        [ -f /tmp/pass ] || echo ${passphrase} > /tmp/pass
        f="--evnode.node.aggregator --evnode.signer.passphrase_file /tmp/pass"
        [ -f /root/.testapp/config/signer.json ] || testapp init --chain_id hosts-chain $$f
        exec testapp start $$f --evnode.da.address http://10.78.0.20:7980
    ports: ["7331:7331"]
    volumes: [${volumes}]
volumes: { data: {} }
`

/** A Docker that does `fault` once, before the first command with these words. */
const dockerWith = (words: string, fault: string) => `#!/bin/sh
case " $* " in *' ${words} '*) rm "$0"; ${fault} ;; esac
exec /usr/bin/docker "$@"
`

composeTest(
  'a home in no volume is saved, by the printed steps or by evha; a killed full node leaves no container',
  { tags: 'shard-6' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const inFolder = (command: string, stdin = '') =>
          did(hosts, 'node-1', `cd ${stack.folder} && ${command}`, stdin)
        const produced = (above = 0) =>
          until('blocks of the container', async () => {
            const { stdout } = await inFolder(`docker logs ${stack.container} 2>&1`)
            const heights = [...stdout.matchAll(/produced block.*?height\W+(?:0m)?(\d+)/g)].map(([, at]) =>
              Number(at),
            )
            return heights.length > 3 && Math.max(...heights) > above ? heights : undefined
          })
        const inContainer = async (file: string) =>
          (await inFolder(`docker exec ${stack.container} cat ${file}`)).stdout
        const key = () => inContainer('/root/.testapp/config/signer.json')
        const begin = (text: string) =>
          inFolder(
            `docker compose down -v -t 1 && rm -rf ${stack.service}-data && cat > docker-compose.yml && docker compose up -d`,
            text,
          )
        const saving = ['--yes', '--confirm', `save=${hosts.chain}`]
        const refusal = async (...options: readonly string[]) => {
          const { code, stdout } = await attach(hosts, ...options)
          return { code, ...(JSON.parse(stdout) as { error: { message: string; hint: string } }).error }
        }

        await begin(inNoVolume('"data:/data"'))
        const [first, firstKey] = [await produced(), await key()]
        await inFolder('cat > docker-compose.yml', inNoVolume('"data:/data"', 'changed'))
        const { message, hint } = await refusal(...saving)
        expect(message).toContain('the compose file or its variables differ')
        const [, save = '', volume = '', keep = '', up = ''] =
          /`(mkdir [^`]+)`; only then add ("[^"]+") .*`(docker cp -L [^`]+)`.*`(cd [^`]+)`$/.exec(hint) ?? []
        await did(hosts, 'node-1', `${save} && ${keep}`)
        await inFolder('cat > docker-compose.yml', inNoVolume(`"data:/data", ${volume}`))
        await did(hosts, 'node-1', up)
        expect((await produced())[0]).toBeGreaterThan(Math.max(...first))
        expect([await key(), (await inFolder('cat pass && rm pass')).stdout]).toEqual([firstKey, 'mine\n'])

        // Only this container knows its passphrase.
        const text = inNoVolume('"data:/data"', '$$(cat /proc/sys/kernel/random/uuid)')
        await begin(text)
        const [before, keyBefore, passphrase] = [
          await produced(),
          await key(),
          await inContainer('/tmp/pass'),
        ]
        const started = await startTimes(hosts)
        expect(await refusal('--yes')).toMatchObject({
          code: 4,
          hint: expect.stringContaining('--confirm save='),
        })
        expect(await refusal('--yes', '--confirm', 'save=other-chain')).toMatchObject({ code: 4 })
        await inFolder('tar -c docker-compose.yml | docker import - example/ev-node:main')
        const [, tag = ''] = /`(docker tag [^`]+)`/.exec((await refusal(...saving)).message) ?? []
        expect(await startTimes(hosts)).toBe(started)
        await did(hosts, 'node-1', tag)

        const config = '/root/.testapp/config/evnode.yaml'
        const editConfig = (edit: string) =>
          inFolder(`docker exec ${stack.container} busybox sed -i '${edit}' ${config}`)
        await editConfig('s#signer_path: .*#signer_path: /keys#')
        expect((await refusal(...saving)).hint, 'a key outside the home').toMatch(
          /docker cp -a .*docker cp \S+:\/keys .*compose up -d/,
        )
        await editConfig('s#signer_path: .*#signer_path: /root/.testapp/config#')
        expect(await startTimes(hosts)).toBe(started)

        const strike = (words: string, fault: string) =>
          did(hosts, 'node-1', 'install -m 755 /dev/stdin /usr/local/bin/docker', dockerWith(words, fault))
        const isAsBefore = async () =>
          expect((await inFolder('ls; cat docker-compose.yml')).stdout).toBe(`docker-compose.yml\n${text}`)
        const cron = `cd ${stack.folder}; /usr/bin/docker compose up -d`
        const brokenCopy = "echo 'unexpected EOF' >&2; exit 1"
        for (const [fault, cause] of [
          [cron, 'during the copy'],
          [`${cron}; ${brokenCopy}`, 'during the copy'],
          [brokenCopy, 'unexpected EOF'],
        ] as const) {
          await strike('cp -a', fault)
          expect((await refusal(...saving)).message, fault).toContain(cause)
          await isAsBefore()
          await produced(Math.max(...(await produced())))
        }
        await strike('up --no-start', "echo 'no space left on device' >&2; exit 1")
        expect((await refusal(...saving)).message).toContain('no space left on device')
        await isAsBefore()
        const again = await produced(Math.max(...(await produced()), ...before))

        await strike('up --no-start', `/usr/bin/docker rm ${stack.container}; exit 1`)
        await writeRunbook(hosts, ...saving)
        expect((await produced())[0]).toBeGreaterThan(Math.max(...again))
        expect(await key()).toBe(keyBefore)
        expect((await inFolder('cat docker-compose.yml.before-evha docker-compose.yml')).stdout).toBe(
          text + text.replace('"data:/data"', `"data:/data", ./${stack.service}-data:/root/.testapp`),
        )
        expect(
          (await did(hosts, 'node-1', 'stat -c %a /etc/ev-node/pass; cat /etc/ev-node/pass')).stdout,
        ).toBe(`600\n${passphrase}`)

        expect(loadRunbook(hosts.runbook).source.home).not.toContain(stack.folder)
        await linkLeadsNowhere(hosts)
        expect(await startFullNode(hosts, 'node-1')).not.toBe('')
        await did(hosts, 'node-1', render(endFullNode(loadRunbook(hosts.runbook).source, 'kill')))
        expect(await containersOn(hosts, 'node-1')).toEqual([])

        // A container that Compose makes again would invent another passphrase.
        await did(
          hosts,
          'node-1',
          'systemctl stop ev-node && docker system prune -f && systemctl start ev-node',
        )
        await makesBlocks(hosts, 'node-1')
        expect(await containersOn(hosts, 'node-1')).toEqual(['ev-node-member-single'])
      },
      { compose: true },
    ),
)

const releasedTest = hasReleased(releases.second) ? composeTest : test.skip

releasedTest(
  'check --fix mends containers of the released evha, and they roll back after a prune and a moved folder',
  { tags: 'shard-6' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const released = await releasedEvha(releases.second)
        try {
          const old = hostsOf(3, hosts.stateDir, { compose: true, main: released.main })
          expect((await attach(old, '--yes')).code).toBe(0)
          await installPassphrase(hosts)
          await writeRunbook(old)
          const gone = await migrate(old, 'cutover', 'commit')
          expect(gone.report, gone.stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3 })
        } finally {
          released.remove()
        }
        const lost = await startFullNode(hosts, 'node-2')
        const found = async () => {
          const { findings } = JSON.parse(
            (await hosts.evha('check', hosts.runbook, '--json')).stdout,
          ) as CheckReport
          return findings
            .filter(({ what }) => /container|secret|launcher/.test(what))
            .map(({ host, what }) => `${host}: ${what}`)
            .sort()
        }
        const writes = hosts.names.map((host) => `${host}: its container can write /var/lib/evha`)
        const [unit = ''] = await openTokens(hosts, 'node-1')
        const open = `node-1: ${unit} holds a secret, and everybody on the host can read it`
        expect(await found(), 'a unit holds the full node').toEqual([open, ...writes])
        await did(hosts, 'node-2', 'systemctl kill --signal=SIGKILL evha-warm-up-ev-node.service')
        expect(await found()).toContain(`node-2: the container ${lost} still runs beside the member`)

        await hosts.evha('check', hosts.runbook, '--fix', '--yes')
        expect(await found(), 'until the restart').toEqual(writes)
        const restarted = await hosts.evha('restart', hosts.runbook, '--json', ...confirm(hosts, 'restart'))
        expect(restarted.code, restarted.stderr).toBe(0)
        expect(await found()).toEqual([])
        for (const host of hosts.names) await expectConfined(hosts, host)

        // The member's container ends while it holds a question.
        const asked = await until('a question that is caught before its answer', async () => {
          const ended = await hosts.on(
            'node-3',
            `${launcher} version & until pid=$(pgrep -f '^/usr/bin/testapp version'); do kill -0 $! || exit 75; done
kill -STOP $pid || exit 75; docker kill ev-node-member >/dev/null; wait $!`,
          )
          return ended.code === 75 ? undefined : ended
        })
        expect(asked).toMatchObject({ code: 0, stdout: expect.stringMatching(/v\d+\.\d+/) })
        await makesBlocks(hosts, 'node-3')

        const first = await chainOf(hosts, 'node-1', 1)
        await did(hosts, 'node-1', `docker system prune -f && mv ${stack.folder} ${stack.folder}.moved`)
        const memberFile = '/opt/ev-node/docker-compose.yml'
        await did(hosts, 'node-1', `echo '  ]' >> ${memberFile}`)
        const refused = await hosts.evha('rollback', '--json', ...confirm(hosts, 'rollback'))
        expect([refused.code, refused.stdout], 'the spare could not start').toEqual([
          3,
          expect.stringContaining(memberFile),
        ])
        await makesBlocks(hosts, 'node-2')
        await did(hosts, 'node-1', `sed -i '$d' ${memberFile}`)
        const back = await hosts.evha('rollback', '--json', ...confirm(hosts, 'rollback'))
        expect(back.code, back.stderr).toBe(5)
        expect((JSON.parse(back.stdout) as Report).outcome).toBe('rolledBack')
        await makesBlocks(hosts, 'node-1')
        expect((await chainOf(hosts, 'node-1', 1))?.links.slice(0, 5)).toEqual(first?.links.slice(0, 5))
        expect(await containersOn(hosts, 'node-1')).toEqual(['ev-node-member-single'])
        expect(signedTwice(hosts)).toEqual([])

        // The unit is its only fence, so it must not outlive a killed unit.
        await did(
          hosts,
          'node-1',
          'systemctl kill --signal=SIGKILL ev-node.service; systemctl stop ev-node.service',
        )
        expect(await containersOn(hosts, 'node-1')).toEqual([])
      },
      { compose: true },
    ),
)
