// The operator's own execution clients: copied, proved in the window, connected, and repaired.

import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import { labGenesis } from '../../lab/genesis.ts'
import { recipe } from '../documented.ts'
import { goesAstray } from '../embedded/astray.ts'
import { slowDown } from '../embedded/chain.ts'
import { ask, clientAnswers, clientUnit, copyAtRest, wantCopy } from '../embedded/client-at-rest.ts'
import { resumeWith } from '../embedded/drive-with.ts'
import { type Lab, withProxy } from '../embedded/lab.ts'
import { expectMesh } from '../embedded/mesh.ts'
import { type RunningClient, startExecutionClient } from '../execution-client.ts'
import { writes } from '../fixes.ts'
import { isGeth } from '../go-ethereum/as-ev-reth.ts'
import { whileFlowing } from '../go-ethereum/traffic.ts'
import { callEngine } from '../lab/execution/client.ts'
import { makeBlock } from '../lab/execution/make-block.ts'
import { after } from '../sim/days/parts.ts'
import { followerOf, leaderOf, makesBlocks } from '../site/blocks.ts'
import { journey } from '../site/journey.ts'
import { blocker, expectExit, expectReport, goesAlone, migrates, toFinishGate } from '../site/operator.ts'
import { onLab } from '../site/set-ups.ts'
import { invocationOn, onAll, runOnHost } from '../site/site.ts'

const withFork = JSON.stringify({ ...labGenesis, config: { ...labGenesis.config, osakaTime: 4e9 } })
const warmUp = 'evha-warm-up-ev-node.service'
/** Paths in a client's directory. */
const [identity, database] = isGeth ? ['geth/nodekey', 'geth/chaindata'] : ['discovery-secret', 'db']

const clientOf = (lab: Lab, name: string) =>
  lab.hosts.find((host) => host.name === name)?.execution ?? expect.fail()
const identities = (lab: Lab) => onAll(lab, `cat var/lib/ev-reth/${identity}`)
const noWarmUpIsLeft = (lab: Lab) =>
  onAll(lab, `test ! -e etc/systemd/system/${warmUp} && test ! -e var/lib/ev-node/warm-up`)

/** Transfers go through the proxy to one client, so they need the mesh. Clients of go-ethereum get none. */
async function losesNoTransfer(lab: Lab, work: () => Promise<unknown>): Promise<void> {
  const urls = isGeth ? lab.names.map((name) => clientOf(lab, name).ethUrl) : [lab.txUrl ?? '']
  const { transfers } = await whileFlowing({ urls, chainId: lab.evm?.chainId ?? 0, everyMs: 700 }, work)
  const end = await transfers
  expect(end).toMatchObject({ missing: [], twice: [] })
  expect(end.taken, end.refusals.join('\n')).toBeGreaterThan(0)
}

journey('evm', { setUps: { three: onLab(3, '--evm', withProxy) } }, (stage) => {
  stage('check refuses a database in use as the source of a copy', async (lab) => {
    const atRest = await copyAtRest(lab)
    await slowDown(lab)
    wantCopy(lab, `${clientOf(lab, 'node-1').dataDir}/${database}`)
    expect((await expectExit(lab, 3, 'check RUNBOOK')).said).toMatch(
      /ev-reth\/\S+ is open in the process \d+ .*torn/,
    )
    await writes({ 'execution.copyFrom': atRest })(lab, '')
  })

  stage(
    'a copy breaks off: the client cannot start on half of it, and keeps its identity afterwards',
    async (lab) => {
      const before = [await identities(lab), await invocationOn(lab, 'node-1', clientUnit)]
      const failing =
        '#!/bin/sh\ncase "$*" in */dev/fd/8/tree/*) echo broken off >&2; exit 9 ;; esac\nexec /bin/mv "$@"\n'
      await runOnHost(lab, 'node-2', 'cat > bin/mv; chmod 755 bin/mv', failing)
      expect((await expectExit(lab, 1, 'migrate RUNBOOK')).said).toContain(
        'node-2: putting the copy in place ended with exit 9',
      )
      await runOnHost(lab, 'node-2', `rm bin/mv; ! systemctl start ${clientUnit}`)
      expect((await expectExit(lab, 4, 'resume')).said).toContain(
        'node-2: its execution client stands on the copied data',
      )
      expect([await identities(lab), await invocationOn(lab, 'node-1', clientUnit)]).toEqual(before)
    },
  )

  stage('a client has another last block in the window: the run returns to the sequencer', async (lab) => {
    let other: RunningClient | undefined
    const end = await resumeWith(lab, {
      stopSource: after(async () => {
        await runOnHost(lab, 'node-2', `systemctl stop ${clientUnit}`)
        const [at, secret] = [clientOf(lab, 'node-2'), '00'.repeat(32)]
        other = await startExecutionClient({
          secret,
          at,
          head: () => 1_000_000,
          stateRoot: () => `0x${secret}`,
        })
      }),
    }).finally(() => other?.close())
    expect(end.failure?.message).toMatch(/node-2: its execution client has a different block \d+/)
    expect(end.outcome).toBe('returned')
    await runOnHost(lab, 'node-2', `systemctl start ${clientUnit}`)
    await clientAnswers(lab, 'node-2')
    await makesBlocks(lab, 'node-1')
  })

  stage('the next attempt migrates, and every client has the first block of the cluster', (lab) =>
    losesNoTransfer(lab, async () => {
      const first = `0x${(await migrates(lab, 'resume', toFinishGate)).firstClusterHeight?.toString(16)}`
      const blocks = await Promise.all(
        lab.names.map((name) => ask(clientOf(lab, name).ethUrl, 'eth_getBlockByNumber', first, false)),
      )
      expect([...new Set(blocks.map((block) => (block as { hash: string }).hash))]).toEqual([
        expect.stringMatching(/^0x/),
      ])
    }),
  )

  stage(
    'a client that refuses a flag gets its old unit back, and check names one with another fork',
    async (lab) => {
      const units = () => onAll(lab, `cat etc/systemd/system/${clientUnit}`)
      const before = await units()
      expect(
        (
          await expectExit(
            lab,
            5,
            recipe('evha restart RUNBOOK --client-flag txpool.max-account-slots=1000', {
              'txpool.max-account-slots=1000': 'no-such-flag',
            }),
            'restart',
          )
        ).said,
      ).toMatch(/client says: .*no-such-flag/)
      expect(await units()).toEqual(before)
      const node = await followerOf(lab)
      writeFileSync(clientOf(lab, node).genesisFile, withFork)
      await runOnHost(lab, node, `systemctl restart ${clientUnit}`)
      expect(await blocker(lab, /other rules: osakaTime is 4000000000/)).toMatchObject({ host: node })
      await makesBlocks(lab)
    },
  )

  stage('every client gets that fork and a new build, and transfers reach the next leader', (lab) =>
    losesNoTransfer(lab, async () => {
      const spec = `${lab.stateDir}/spec.json`
      writeFileSync(spec, withFork)
      const build = `${lab.stateDir}/ev-reth`
      writeFileSync(build, `${(await runOnHost(lab, 'node-1', 'cat bin/ev-reth')).stdout}# newer\n`)
      const line = [
        ...recipe('evha restart RUNBOOK --client-spec genesis.json', { 'genesis.json': spec }),
        ...recipe('evha restart RUNBOOK --client-binary ./ev-reth', { './ev-reth': build }).slice(2),
      ]
      await expectExit(lab, 0, line, 'restart')
      await onAll(lab, 'grep -q newer bin/ev-reth')
    }),
  )

  stage(
    'repair gives a client with other blocks the data of a follower, and connects it again',
    async (lab) => {
      const node = await followerOf(lab)
      await goesAstray(lab, node)
      await runOnHost(lab, 'node-1', 'rm -r srv/client-at-rest')
      const { repair, leftBehind, said } = await expectReport(lab, 0, `repair RUNBOOK ${node}`, 'repair')
      expect(said).toMatch(/the execution client of \S+ was paused for/)
      expect(repair).toMatchObject({
        done: 'client',
        found: expect.stringMatching(/of its execution client differs from/),
      })
      const [, kept = ''] =
        /the data that its execution client had, in ([^;]+);/.exec(leftBehind.join('\n')) ?? []
      expect(readdirSync(kept)).not.toEqual([])
      expectMesh((await expectExit(lab, 0, recipe('evha check RUNBOOK --json'))).stdout)
    },
  )

  stage("a backup pauses a follower's client for its last pass, and has none of its keys", (lab) =>
    losesNoTransfer(lab, async () => {
      const out = `${lab.stateDir}/chain.tar`
      const { stdout, said } = await expectExit(lab, 0, `backup RUNBOOK --out ${out} --json`)
      for (const last of ['PUBLIC_KEY', out]) expect(said).toContain(` ${last} --state-dir ${lab.stateDir}`)
      const { donor, pausedMs } = JSON.parse(stdout) as { donor: string; pausedMs: number }
      expect([donor === (await leaderOf(lab)), pausedMs > 0]).toEqual([false, true])
      const names = execFileSync('tar', ['-tf', out], { encoding: 'utf8' })
      expect(names).toMatch(/^client\/data\/.*^programs\/chain.json$/ms)
      expect(names).not.toMatch(/discovery-secret|jwt|signer|node_key/)
    }),
  )

  if (!process.env['EVHA_EL_BIN'])
    stage('repair restarts a client that rejects the next block, and keeps its data', async (lab) => {
      const node = await followerOf(lab)
      const before = await invocationOn(lab, node)
      await runOnHost(
        lab,
        node,
        `kill -USR2 "$(systemctl show --property=MainPID ${clientUnit} | sed -n s/^MainPID=//p)"`,
      )
      await expect.poll(() => invocationOn(lab, node)).not.toBe(before)
      const { repair } = await expectReport(lab, 0, `repair RUNBOOK ${node}`, 'repair')
      expect(repair).toMatchObject({
        done: 'start',
        found: expect.stringContaining('rejects the next block'),
      })
      await makesBlocks(lab)
    })

  stage(
    "a rollback takes an uncommitted block out of the source's client, reports every client, and leaves no full node",
    (lab) =>
      losesNoTransfer(lab, async () => {
        await runOnHost(lab, 'node-1', 'systemctl stop ev-node.service')
        const { jwtSecretFile } = clientOf(lab, 'node-1')
        const secret = readFileSync(jwtSecretFile)
        await makesBlocks(lab, 'node-2', 'node-3')
        writeFileSync(jwtSecretFile, 'ab'.repeat(32))
        expect((await expectExit(lab, 3, 'rollback', 'rollback')).said).toContain(
          'does not accept the secret',
        )
        writeFileSync(jwtSecretFile, secret)
        // go-ethereum goes back by itself.
        if (!isGeth) {
          const engine = (method: string, params: readonly unknown[]) =>
            callEngine(clientOf(lab, 'node-1'), method, params)
          await makeBlock({ engine }, { timestamp: Math.ceil(Date.now() / 1_000), transactions: ['0x0bad'] })
        }
        await makesBlocks(lab, 'node-2', 'node-3')
        const { clients } = await goesAlone(lab, 'rollback', 'rollback')
        expect(clients).toMatchObject(lab.names.map((node) => ({ node, why: null })))
        await noWarmUpIsLeft(lab)
        await runOnHost(lab, 'node-1', 'grep -q syncwrites=true var/lib/ev-node/config/evnode.yaml')
      }),
  )
})
