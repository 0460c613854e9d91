import { headOf } from '../../src/chain/head.ts'
import { disarmDeadMan, fencingToken } from '../../src/host/dead-man/commands.ts'
import { commitDecision } from '../../src/host/fence/commit-decision.ts'
import { changeDecision } from '../../src/host/fence/decision.ts'
import { takePermit } from '../../src/host/fence/permits.ts'
import { readUnit, showUnit } from '../../src/host/systemd/systemd.ts'
import { revokeKey } from '../../src/host/transfer/run-key.ts'
import { migrateMachine } from '../../src/machine/migrate/table.ts'
import type { NodeSpec } from '../../src/runbook/node-spec.ts'
import { runOk } from '../../src/step-kit/run-command.ts'
import { done } from '../../src/step-kit/step.ts'
import type { MigrationContext, MigrationStep, MigrationSteps } from '../../src/steps/migrate/facts.ts'
import { steps as realSteps } from '../../src/steps/migrate/steps.ts'
import type { Fault, FaultKind } from './faults.ts'
import type { Model } from './modelled.ts'
import { textOf } from './script-text.ts'
import type { Sim } from './sim.ts'
import type { Scene } from './simulate.ts'

/** A bug planted in evha on purpose, to prove that the simulation finds such bugs. */
export interface Planted {
  readonly name: string
  readonly steps?: MigrationSteps
  readonly prepare?: (sim: Sim) => void
  /** A fault that seeds do not choose on their own. */
  readonly kinds?: readonly FaultKind[]
  /** The kind of run that can show the bug. */
  readonly scene?: Pick<Scene, 'goal' | 'nodes' | 'whileThinking'>
  /** A single fault in this state: each seed has it at the next point of the state, and then from the first again. */
  readonly walks?: { readonly fault: Pick<Fault, 'kind' | 'state'>; readonly points: number }
  /** Changes the machine for all runs with this bug. The returned function restores it. */
  readonly around?: () => () => void
}

type Parts = { readonly [K in keyof MigrationSteps]?: Partial<MigrationSteps[K]> }

const withParts = (parts: Parts): MigrationSteps =>
  Object.fromEntries(
    Object.entries(realSteps).map(([name, step]) => [
      name,
      { ...step, ...parts[name as keyof MigrationSteps] },
    ]),
  ) as unknown as MigrationSteps

const nothing = () => Promise.resolve()

/** Replaces a text in a script. If the script has changed since, that is an error, and not a bug that was missed. */
const patched = (bug: string, script: string, from: string, to: string) => {
  if (!script.includes(from)) throw new Error(`the planted bug "${bug}" has no place in its script any more`)
  return (sim: Sim): void => {
    const before = sim.patch
    sim.patch = (text) => before(text === script ? text.replace(from, to) : text)
  }
}

const scriptOf = (argv: readonly string[]): string => textOf({ argv })

/** The permit stays until the sequencer has stopped. */
const fenceAfterStop: Parts = {
  fence: {
    apply: () => Promise.resolve(undefined),
    verify: async (context: MigrationContext) => {
      const { source } = context
      const unit = readUnit(await runOk(context, source, showUnit(source.spec.unit)))
      const noted = await headOf(context, source)
      return noted === null ? { done: false, why: 'no head' } : done({ noted, invocation: unit.invocation })
    },
  },
  stopSource: {
    apply: async (context: MigrationContext) => {
      const measured = await realSteps.stopSource.apply(context)
      await runOk(context, context.source, takePermit(context.source.spec, 'single'))
      return measured
    },
  },
}

const oneMore = <K extends 'warmPeers'>(step: MigrationStep<K>): Partial<MigrationStep<K>> => {
  const more = (context: MigrationContext): MigrationContext => ({ ...context, quorum: context.quorum + 1 })
  return {
    precheck: async (context) => step.precheck?.(more(context)),
    apply: (context) => step.apply(more(context)),
    verify: (context, measured) => step.verify(more(context), measured),
  }
}

const spec = { home: '', db: '', paths: { evha: '', run: '' } } as NodeSpec
const key = { run: '', attempt: 0, epoch: 0 }
const decisionScript = scriptOf(changeDecision(spec, [], 'open', key).argv)
const notComparing = patched(
  'the decision is written without comparing',
  decisionScript,
  '*) [ "$now $stands" = "$allowed $key" ] && [ "$stood" -le "$epoch" ] || continue ;;',
  '*) ;;',
)
const commitScript = scriptOf(commitDecision(spec, '', key).argv)
/** Skips the commit's last look at the source, which would find what these bugs leave. */
const committedBlindly = patched(
  'committed blindly',
  commitScript,
  commitScript.slice(commitScript.indexOf('if [ -e'), commitScript.lastIndexOf('"$@"')),
  '',
)

export function plantedBugs(): readonly Planted[] {
  return [
    { name: 'the fence comes after the stop', steps: withParts(fenceAfterStop) },
    {
      name: 'nobody holds the lock of the store',
      prepare: (sim) => {
        sim.bugs.add('no lock held')
        // A node that it started would sign nothing without its key.
        sim.bugs.add('a key set aside is found')
        committedBlindly(sim)
      },
    },
    {
      name: 'the stores are not compared',
      kinds: ['a copy that is not kept'],
      steps: withParts({
        proveEqual: {
          apply: async (context) => {
            const measured = await realSteps.proveEqual.apply(context)
            return { ...measured, equal: context.peers.map((peer) => peer.spec.name), different: {} }
          },
        },
      }),
    },
    {
      name: 'the decision is written without comparing',
      scene: { goal: 'migrate', nodes: 3 },
      walks: { fault: { kind: 'a command lands late', state: 'commit.decide' }, points: 14 },
      prepare: (sim) => {
        notComparing(sim)
        committedBlindly(sim)
      },
    },
    {
      name: 'abort takes the fence away before the Raft processes are proved stopped',
      steps: withParts({
        stopRaft: {
          apply: () => Promise.resolve({ unreached: [] }),
          verify: () => Promise.resolve(done({ unreached: [] })),
        },
        startSource: { precheck: nothing },
      }),
    },
    {
      name: 'a command whose end was not seen is taken for failed, and repeated',
      prepare: (sim) => {
        sim.bugs.add('unknown is repeated')
      },
    },
    {
      name: 'what an earlier process showed at a gate outlives a resume',
      around: () => {
        const { actions } = migrateMachine.implementations as unknown as { actions: Record<string, unknown> }
        const { voidApprovals } = actions
        actions['voidApprovals'] = actions['clearFailure']
        return () => {
          actions['voidApprovals'] = voidApprovals
        }
      },
    },
    {
      name: "the run's key is not taken out of the peers' login keys",
      prepare: (sim) => {
        const script = scriptOf(revokeKey(sim.source.spec, '').argv)
        const { modelled } = sim as unknown as { modelled: Map<string, Model> }
        if (!modelled.has(script)) throw new Error('nobody takes a key out any more')
        modelled.set(script, () => ({ code: 0, out: '' }))
      },
    },
    { name: 'the warm set is a quorum', steps: withParts({ warmPeers: oneMore(realSteps.warmPeers) }) },
    {
      name: 'it is decided without measuring once more',
      scene: { goal: 'answer at the terminal', whileThinking: 'another host reboots' },
      steps: withParts({
        decide: {
          apply: async (context) => {
            // The dead-man switches get the decision, but their answers are ignored.
            const told = context.peers.map(({ spec, remote }) =>
              remote.run(disarmDeadMan(spec, fencingToken(context), 'nothing')),
            )
            await Promise.allSettled(told)
            await runOk(
              context,
              context.source,
              changeDecision(context.source.spec, ['open'], 'committed', fencingToken(context)),
            )
            return undefined
          },
        },
      }),
    },
  ]
}
