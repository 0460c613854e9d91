// An abort and a rollback on a bad day.

import { expect } from 'vitest'
import { rateInWords } from '../../../src/evnode/config/block-pace.ts'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import { deadManUnit } from '../../../src/host/dead-man/place.ts'
import { fencedFile, keyAsidePath } from '../../../src/host/fence/key-aside.ts'
import { confirm, type Day, toFinishGate, unit } from './day.ts'
import { day } from './days.ts'
import { after, atStart, fail, type Part, type Parts } from './parts.ts'

const migrate = `migrate RUNBOOK ${toFinishGate}`
const rollback = `rollback ${confirm('rollback')}`
const higherBlock = 'DA may hold a higher block than the stores'

async function goesOnAlone(today: Day, line: string, parts: Parts = {}): Promise<string> {
  const { outcome, said } = await today.run(5, line, parts)
  expect(outcome).toBe('rolledBack')
  expect(await today.nextBlock()).toBe('node-1 alone')
  return said
}

day('an abort at the cutover gate leaves two files on each peer; the chain never stopped', async (today) => {
  const files = () =>
    new Map(
      today.sim.hosts.flatMap(({ name, files }) =>
        [...files.all().keys()]
          .filter((path) => !files.isDir(path) && !path.includes('/data/'))
          .map((path) => [`${name} ${path}`, files.read(path)] as const),
      ),
    )
  const [before, started] = [files(), today.invocationOn('node-1')]
  await today.expectExit(4, 'migrate RUNBOOK')
  expect((await today.run(5, 'abort')).outcome).toBe('aborted')
  const now = files()
  expect([...before].filter(([path, text]) => now.get(path) !== text)).toEqual([])
  expect([...now.keys()].filter((path) => !before.has(path)).sort()).toEqual(
    ['node-2', 'node-3'].flatMap((peer) =>
      ['genesis', 'node_key'].map((name) => `${peer} /var/lib/ev-node/config/${name}.json`),
    ),
  )
  expect(today.invocationOn('node-1')).toBe(started)
  await today.migrated()
})

day('an abort of a refused run says that nobody produces, when the sequencer is down', async (today) => {
  await today.runOnHost('node-1', `systemctl stop ${unit}`)
  await today.expectExit(3, 'migrate RUNBOOK')
  const { said } = await today.expectExit(5, 'abort')
  expect(said).toMatch(/was aborted\. Seen .* UTC: nobody produces\./)
  expect(said).not.toContain('produces as the single sequencer')
})

day('a migration is aborted without a peer that is lost for good', async (today) => {
  await today.expectExit(4, 'migrate RUNBOOK')
  today.cutOff('node-3')
  const { leftBehind } = await today.run(5, 'abort --lost node-3')
  expect(leftBehind.at(-1)).toMatch(/^node-3 was left out.*the chain's key/)
  expect(today.host('node-2').files.exists('/var/lib/ev-node/config/signer.json')).toBe(false)
  expect(await today.nextBlock()).toBe('node-1 alone')
})

day('a rollback from before the source has joined ends the lock of its store', async (today) => {
  await today.expectExit(1, migrate, { startRest: atStart(fail) })
  expect(today.host('node-1').isLocked('/var/lib/ev-node/data/testapp')).toBe(true)
  await goesOnAlone(today, rollback)
})

day(
  'a rollback continues from the highest store, although a lower one was written later',
  { holds: ['the ranking of the stores by height, and not by their last write'] },
  async (today) => {
    await today.migrated('at the finish gate')
    const behind = today.writer === 'node-3' ? 'node-2' : 'node-3'
    await today.runOnHost(behind, `systemctl stop ${unit}`)
    for (let blocks = 0; blocks < 3; blocks++) await today.nextBlock()
    const { files } = today.host(behind)
    const store = '/var/lib/ev-node/data/testapp/000001.vlog'
    await goesOnAlone(today, rollback, {
      rankStores: atStart(() => files.write(store, files.read(store) ?? '')),
    })
  },
)

/** The real node says this once when a process has left an empty memtable (node.md: Database files). */
const error = 'while opening memtables error: while opening fid: 1 error: Create a new file'

/** The next process of the sequencer exits, late enough for its unit to look started, and systemd does not restart it. */
async function exitsOnce(today: Day): Promise<() => void> {
  const dropIns = `/etc/systemd/system/${unit}.d`
  await today.runOnHost(
    'node-1',
    `mkdir -p ${dropIns}; printf '[Service]\\nRestart=no\\n' > ${dropIns}/own.conf; systemctl daemon-reload`,
  )
  return () => {
    const node = today.node('node-1')
    node.stopping = true
    today.sim.timeline.in(3_000, () => node.fail(error))
  }
}

day('an abort in the window starts a sequencer again that exits once', async (today) => {
  const exits = await exitsOnce(today)
  // The dead-man switch must not start the sequencer before the abort does.
  today.set('window.deadManSeconds', 60)
  await today.killed('before', 'warmPeers', migrate)
  const { said } = await today.expectExit(5, 'abort', { startSource: after(exits) })
  expect(said).toContain(`node-1: the node exited: ${error}; evha starts ${unit} again`)
  expect(await today.nextBlock()).toBe('node-1 alone')
})

day('a rollback starts a sequencer again that exits once', async (today) => {
  const exits = await exitsOnce(today)
  await today.migrated('at the finish gate')
  const said = await goesOnAlone(today, rollback, { startSingle: after(exits) })
  expect(said).toContain(`node-1: the node exited: ${error}; evha starts ${unit} again`)
})

/** DA stops answering when every node is stopped. evha asks the operator how to continue. */
async function waitsHalfSeen(today: Day): Promise<void> {
  await today.migrated('at the finish gate')
  const silences = atStart(() => {
    today.sim.daIsSilent = true
  })
  expect((await today.run(4, rollback, { rankStores: silences })).state).toBe('gate.unseen')
  await today.makesNoBlock(2_000)
}

day(
  'DA dies between the gate and the ranking: evha asks it again, then starts the cluster again',
  async (today) => {
    await waitsHalfSeen(today)
    const asked = await today.run(4, 'resume')
    expect(asked.state).toBe('gate.unseen')
    expect(asked.said).toContain(higherBlock)
    expect(asked.said).not.toContain(confirm('unseen'))
    expect(await today.run(4, `resume ${confirm('forward')}`)).toMatchObject({
      state: 'gate.finish',
      nodesVoting: 3,
    })
    expect(await today.nextBlock()).toBe('the cluster')
  },
)

day('DA comes back while the rollback waits for it: a resume continues without a question', async (today) => {
  await waitsHalfSeen(today)
  today.sim.daIsSilent = false
  await goesOnAlone(today, 'resume')
})

day(
  'DA is silent for good: a rollback is refused while the cluster produces, and has a flag for that',
  async (today) => {
    await today.migrated('at the finish gate')
    today.sim.daIsSilent = true
    expect((await today.expectExit(3, rollback)).said).toContain(higherBlock)
    expect(await today.nextBlock()).toBe('the cluster')
    await goesOnAlone(today, `${rollback} ${confirm('unseen')}`)
    expect((await today.expectExit(0, 'report --commands')).said).toContain(higherBlock)
  },
)

for (const hosts of [3, 5] as const)
  day(
    `evha is killed at each step of a rollback of ${hosts}: a chain produces without a command`,
    { hosts },
    async (today) => {
      await today.migrated('at the finish gate')
      for (const [when, step] of [
        ['before', 'forbidRaft'],
        ['after', 'forbidRaft'],
        ['after', 'rankStores'],
        ['after', 'restoreBest'],
      ] as const) {
        await today.killed(when, step, rollback)
        expect(await today.nextBlock(), step).toBe('the cluster')
        const resumed = await today.run(4, 'resume')
        expect(resumed).toMatchObject({ state: 'gate.finish', nodesVoting: hosts })
        expect(resumed.said).toContain('the hosts have ended the rollback')
      }
      // From here on the commit is taken back.
      for (const step of ['moveRaftDirs', 'startSingle']) {
        await today.killed('after', step, rollback)
        expect(await today.nextBlock(), step).toBe('node-1 alone')
      }
      await goesOnAlone(today, rollback)
    },
  )

day('a rollback that is lost before its stop leaves every member enabled', async (today) => {
  await today.migrated('at the finish gate')
  const enabled = () => today.sim.hosts.map(({ systemd }) => systemd.isEnabled(unit))
  const disable = (host: string) => today.runOnHost(host, `systemctl disable ${unit}`)
  const killedWhenDisabled: Part = (real) => ({
    apply: (context) =>
      Promise.race([
        real.apply(context),
        today.until('the disabled units', () => !enabled().includes(true)).then(() => today.kill()),
      ]),
  })
  await today.type(rollback, { stopAll: killedWhenDisabled })
  expect(today.sim.hosts.every(({ name }) => today.isUp(name))).toBe(true)
  await today.until('the dead-man switches', () => !enabled().includes(false))

  const { said } = await today.expectExit(1, 'resume', { startAgain: after(() => disable('node-3')) })
  expect(said).toContain('node-3: the key, the Raft permit or the start at boot is not restored yet')
  await today.expectExit(4, 'resume')
  expect(enabled()).toEqual([true, true, true])
})

day('a rollback holds a host again that was let go between two of its steps', async (today) => {
  await today.migrated('at the finish gate')
  const [source, peer] = [today.host('node-1'), today.host('node-2')]
  const [key, itsSwitch] = [fencedFile(source.spec), deadManUnit(peer.spec)]
  const heldAgain: boolean[] = []
  const letGo =
    (host: string, command: string, isHeld: () => boolean): Part =>
    (real) => ({
      ...atStart(() => today.runOnHost(host, command))(real),
      ...after(() => heldAgain.push(isHeld()))(real),
    })
  await goesOnAlone(today, rollback, {
    forbidRaft: letGo('node-2', `systemctl enable ${unit}`, () => !peer.systemd.isEnabled(unit)),
    rankStores: letGo('node-1', `mv ${keyAsidePath(source.spec)} ${key}`, () => !source.files.exists(key)),
    restoreBest: letGo(
      'node-2',
      `systemctl stop ${itsSwitch}`,
      () => peer.systemd.service(itsSwitch)?.active === 'active',
    ),
  })
  expect(heldAgain).toEqual([true, true, true])
})

day(
  'a terminal that closes in the window finishes it if the commit was approved, and the rollback has a prediction',
  async (today) => {
    const { pace } = await today.run(130, `migrate RUNBOOK ${toFinishGate}`, {
      stopSource: after(() => today.closesTerminal()),
    })
    expect([pace, await today.nextBlock()]).toEqual([undefined, 'the cluster'])
    expect((await today.expectExit(4, 'resume')).stdout).toMatch(/blocks +[\d.]+ a second before, [\d.]+ now/)
    expect((await today.expectExit(4, 'rollback')).said).toMatch(/the chain is down for about [\d.]+ s/)
  },
)

day('after a rollback the next gates predict by what these hosts have shown', async (today) => {
  const { pace } = await today.migrated('at the finish gate')
  await today.expectExit(5, `rollback ${confirm('rollback')}`)
  const { said } = await today.expectExit(4, 'migrate RUNBOOK')
  expect(said).toContain(
    `predicted ${rateInWords(pace?.afterMs ?? 0)} as a cluster (measured in an earlier run)`,
  )
})

day('--confirm rollback alone does not approve a rollback that leaves finality stuck', async (today) => {
  await today.migrated('at the finish gate')
  const stuck: Part = (real) => ({
    verify: (context, measured) => {
      const rpc: typeof context.rpc = (host) => ({
        ...context.rpc(host),
        counter: (key) =>
          key === counterKeys.included
            ? Promise.resolve({ kind: 'ok', value: 1 })
            : context.rpc(host).counter(key),
      })
      return real.verify({ ...context, rpc }, measured)
    },
  })
  await today.wait(15_000)
  const { said } = await today.expectExit(4, `rollback ${confirm('rollback')}`, { weighRollback: stuck })
  expect(said).toContain(`counts only together with ${confirm('finality')}`)
  expect(await today.nextBlock()).toBe('the cluster')
  await today.expectExit(5, `rollback ${confirm('rollback', 'finality')}`, { weighRollback: stuck })
})

day('the rollback of a dead cluster needs --confirm finality, and its gate says so', async (today) => {
  await today.migrated('at the finish gate')
  await today.wait(15_000)
  for (const name of ['node-3', 'node-2', 'node-1']) await today.runOnHost(name, `systemctl stop ${unit}`)
  const measuresStores: Part = (real) => ({
    verify: (context, measured) => {
      if (measured !== undefined) expect(measured).toMatchObject({ stoppedAt: today.head })
      return real.verify(context, measured)
    },
  })
  const { said } = await today.expectExit(4, rollback, { weighRollback: measuresStores })
  expect(said).toContain(`only together with ${confirm('finality')}`)
  expect((await today.expectExit(4, 'rollback')).said).toContain(`a script adds ${confirm('finality')}`)
  await today.expectExit(5, `${rollback} ${confirm('finality')}`)
  expect(await today.nextBlock()).toBe('node-1 alone')
})

day('without a leader, only a highest store that has read DA keeps finality', async (today) => {
  await today.migrated('at the finish gate')
  await today.wait(15_000)
  today.sim.saysItLeads = () => false
  const stoppedIsHigher: Part = (real) => ({
    apply: async (context) => ({ ...(await real.apply(context)), stoppedAt: today.head + 1_000 }),
  })
  const oneIsSilent: Part = (real) => ({
    verify: (context, measured) => {
      const rpc: typeof context.rpc = (host) =>
        host.spec.name === 'node-3'
          ? { ...context.rpc(host), state: async () => ({ kind: 'closed', why: '' }) }
          : context.rpc(host)
      return real.verify({ ...context, rpc }, measured)
    },
  })
  for (const weighRollback of [stoppedIsHigher, oneIsSilent])
    expect((await today.expectExit(4, rollback, { weighRollback })).said).toContain(
      `only together with ${confirm('finality')}`,
    )
  expect((await today.expectExit(5, rollback)).said).not.toContain('finality may')
})
