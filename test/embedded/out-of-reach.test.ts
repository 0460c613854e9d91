// A peer is out of reach while the chain is down. Its started node must not outlive the return to the old
// sequencer.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import { endDeadMan } from '../../src/host/dead-man/commands.ts'
import { untouched } from '../../src/remote/untouched.ts'
import { runOk, stuck } from '../../src/step/run-command.ts'
import type { Host, StepContext } from '../../src/step/step.ts'
import { guardDir } from '../../src/steps/migrate/cutover/guard.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { nextBlockOf, setWindow, shownOf } from './chain.ts'
import { andThen, driveWith, type Lab, pause, type Replaced, withLab } from './lab.ts'

const soonMs = 15_000

/** Cuts a peer's link at a moment of the window. */
const cutting = (lab: Lab): readonly (readonly [when: string, Replaced])[] => {
  const cut = () => labControl(lab.stateDir, 'refuse-links', 'node-2')
  return [
    [
      'before the warm set starts',
      { proveEqual: { apply: andThen(steps.proveEqual.apply, async () => void (await cut())) } },
    ],
    [
      'while it starts',
      {
        warmPeers: {
          apply: (context: StepContext) =>
            Promise.all([steps.warmPeers.apply(context), pause(150).then(cut)]).then(([all]) => all),
        },
      },
    ],
    [
      'after it has started',
      { warmPeers: { apply: andThen(steps.warmPeers.apply, async () => void (await cut())) } },
    ],
  ]
}

/** The state of a host's dead-man, for the failure message when it did not act. */
const deadManOf = async (lab: Lab, host: string): Promise<string> =>
  (
    await lab.on(
      host,
      `date +%T.%3N; cat var/lib/evha/dead-man/armed run/evha/dead-man.deadline /proc/uptime 2>&1; journalctl -u ev-node.service -n 5; systemctl show evha-dead-man-ev-node.service --property=ActiveState,SubState,NRestarts,InvocationID`,
    )
  ).stdout

test(
  'a peer is cut off before, during and after the start of the warm nodes: the run returns each time, and the peer stops its member itself',
  { tags: 'shard-4' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds: 4 })
      for (const [when, replaced] of cutting(lab)) {
        const end = await driveWith(lab, replaced)
        expect(end, `${when}: ${end.failure?.message}`).toMatchObject({ outcome: 'returned', exitCode: 5 })
        expect(await nextBlockOf(lab, 'node-1', soonMs), when).not.toBeNull()
        // Nobody can reach the host, so its dead-man must stop the started node.
        const isUp = async () => (await shownOf(lab, 'node-2', 'ActiveState')).includes('=active')
        const ends = expect.poll(isUp, { timeout: soonMs }).toBe(false)
        const ended = await ends.then(
          () => true,
          () => false,
        )
        expect(ended, `${when}: ${await deadManOf(lab, 'node-2')}`).toBe(true)
        expect(
          (await lab.on('node-2', 'ls run/evha/permits var/lib/evha/permits')).stdout,
          when,
        ).not.toContain('raft')
        await labControl(lab.stateDir, 'accept-links', 'node-2')
        expect((await lab.evha('abort')).code, when).toBe(5)
      }
      expect(lab.signedTwice()).toEqual([])
    }),
)

/** node-2 ends its dead-man for the decision, but its link is cut before it can answer. */
const answerLost = (lab: Lab): Replaced => ({
  decide: {
    apply: (context: StepContext) => {
      const peers = context.peers.map((peer) => (peer.spec.name === 'node-2' ? losing(lab, peer) : peer))
      return steps.decide.apply({ ...context, peers, nodes: [context.source, ...peers] })
    },
  },
})

const losing = (lab: Lab, { spec, remote }: Host): Host => ({
  spec,
  remote: {
    ...untouched(remote),
    stream: (command, signal) => remote.stream(command, signal),
    send: (file, path, signal) => remote.send(file, path, signal),
    async run(command, signal) {
      const outcome = await remote.run(command, signal)
      if (!command.says.startsWith('disarm the dead-man')) return outcome
      await labControl(lab.stateDir, 'refuse-links', 'node-2')
      const { durationMs } = outcome
      return { kind: 'unknown', why: 'linkLost', message: 'the link was cut by the test', durationMs }
    },
  },
})

test(
  'a peer is cut off when its dead-man is ended for the decision: the run returns, reports the member, and stops it when the host answers',
  { tags: 'shard-5' },
  () =>
    withLab(3, async (lab) => {
      const end = await driveWith(lab, answerLost(lab))
      expect(end, end.failure?.message).toMatchObject({ outcome: 'returned', exitCode: 5 })
      expect(await nextBlockOf(lab, 'node-1', soonMs)).not.toBeNull()
      expect(await shownOf(lab, 'node-2', 'ActiveState')).toContain('=active')
      const told = join(lab.stateDir, 'told.md')
      expect((await lab.evha('report', '--markdown', told)).code).toBe(0)
      expect(readFileSync(told, 'utf8')).toContain('node-2: not reached. A node')
      await labControl(lab.stateDir, 'accept-links', 'node-2')
      expect((await lab.evha('abort')).code).toBe(5)
      expect(await shownOf(lab, 'node-2', 'ActiveState')).not.toContain('=active')
      expect(lab.signedTwice()).toEqual([])
    }),
)

/** The window fails with node-2 warm; node-2 is out of reach until the others' Raft processes are proved stopped. */
const outOfReachForAWhile = (lab: Lab): Replaced => ({
  warmPeers: {
    apply: andThen(steps.warmPeers.apply, () => Promise.reject(stuck('node-2: taken away by the test'))),
  },
  revokePermits: {
    apply: async (context: StepContext) => {
      await labControl(lab.stateDir, 'refuse-links', 'node-2')
      return steps.revokePermits.apply(context)
    },
  },
  stopRaft: {
    verify: async (context: StepContext) => {
      const verdict = await steps.stopRaft.verify(context)
      await labControl(lab.stateDir, 'accept-links', 'node-2')
      return verdict
    },
  },
})

test(
  'a peer that can be reached again before its dead-man is ended has its member stopped first',
  { tags: 'shard-1' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds: 40 })
      const end = await driveWith(lab, outOfReachForAWhile(lab))
      expect(end, end.failure?.message).toMatchObject({ outcome: 'returned', exitCode: 5 })
      expect(await nextBlockOf(lab, 'node-1', soonMs)).not.toBeNull()
      expect(await shownOf(lab, 'node-2', 'ActiveState')).not.toContain('=active')
      expect(lab.signedTwice()).toEqual([])
    }),
)

test(
  'without that the member keeps running with nothing left to stop it, and the chain is down',
  { tags: 'shard-2' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds: 40 })
      const deadMenAlone = {
        disarm: {
          apply: async (context: StepContext) => {
            for (const peer of context.peers) await runOk(context, peer, endDeadMan(peer.spec))
            await context.ops.killDetached(context.source.remote, guardDir(context))
            return {}
          },
        },
      } satisfies Replaced
      const end = await driveWith(lab, { ...outOfReachForAWhile(lab), ...deadMenAlone })
      expect(end).toMatchObject({ outcome: 'failed', exitCode: 1 })
      expect(end.failure?.message).toBe('node-2: ev-node.service runs; evha does not start node-1 beside it')
      expect(await shownOf(lab, 'node-2', 'ActiveState')).toContain('=active')
      expect(await shownOf(lab, 'node-1', 'ActiveState')).not.toContain('=active')
    }),
)
