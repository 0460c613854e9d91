// The guards that the days hold, each with its mutant: evha without that guard. docs/dev/tests.md names the other lists.
import { vi } from 'vitest'
import { offlineHeight } from '../../../src/chain/offline-height.ts'
import { endDeadMan } from '../../../src/host/dead-man/commands.ts'
import { runOk } from '../../../src/step-kit/run-command.ts'
import { done, fact } from '../../../src/step-kit/step.ts'
import type { MigrationContext, MigrationFacts } from '../../../src/steps/migrate/facts.ts'
import { SignatureWatch } from '../../../src/steps/migrate/watch/signatures.ts'
import { unlockStore, withoutFence } from '../../without-fence.ts'
import type { SimHost } from '../host.ts'
import type { Sim } from '../sim.ts'
import { type Context, install, type Parts, withoutPrecheck } from './parts.ts'

/** Removes a guard. The returned function puts it back, and throws if the mutant found nothing to change. */
type Mutant = (sim: Sim) => () => void

const inSteps =
  (parts: Parts): Mutant =>
  () =>
    install(parts)

const inScript =
  (from: string, to: string): Mutant =>
  (sim) => {
    const { patch } = sim
    let wasFound = false
    sim.patch = (script) => {
      wasFound ||= script.includes(from)
      return patch(script).replace(from, () => to)
    }
    return () => {
      if (!wasFound) throw new Error(`no script that ran has ${JSON.stringify(from)}`)
    }
  }

export const ofMigration = (context: Context) => context as MigrationContext

export const mutants = {
  "the fence of the sequencer's unit": inSteps(
    Object.fromEntries(Object.entries(withoutFence).map(([name, part]) => [name, () => part as never])),
  ),
  'the key that is set aside': (sim) => {
    sim.bugs.add('a key set aside is found')
    return () => undefined
  },
  'the proof of equal content': inSteps({
    proveEqual: () => ({
      verify: async ({ peers }) =>
        done({ equal: peers.map(({ spec }) => spec.name), different: {}, manifestSha256: '', refusal: '' }),
    }),
  }),
  "the comparison of a copy's height with the log of the stop": inSteps({
    warmPeers: (real) => ({
      apply: async (context) => {
        const height = await offlineHeight(context, context.peers.at(-1) ?? context.source)
        const stopSource = { ...fact(ofMigration(context), 'stopSource'), height }
        return real.apply({ ...context, facts: { ...context.facts, stopSource } })
      },
    }),
  }),
  'the watch for a height signed twice': () => {
    const blind = vi.spyOn(SignatureWatch.prototype, 'twice').mockReturnValue([])
    return () => blind.mockRestore()
  },
  'the last look at the Raft ports': (sim) => {
    sim.bugs.add('other listeners are not seen')
    return () => undefined
  },
  "the source's dead-man": inScript('said=$(decide_returned)', 'while :; do sleep 5; done'),
  "the compare-and-set of the source's dead-man": inScript('\ncase $? in\n  0)\n', '\ncase 0 in\n  0)\n'),
  "the source's dead-man after the commit": inScript('become_member || exit 1', 'exit 0'),
  "a peer's dead-man": inScript('take_permit || exit 1\nkill_member || exit 1', ':'),
  'the stop of a member before its dead-man ends': inSteps({
    disarm: () => ({
      apply: async (context) => {
        for (const peer of context.peers) await runOk(context, peer, endDeadMan(peer.spec))
        await unlockStore(ofMigration(context))
        return {}
      },
    }),
  }),
  'the ranking of the stores by height, and not by their last write': (sim) =>
    install({
      rankStores: (real) => ({
        apply: async (context) => {
          const writtenMs = ({ files, spec }: SimHost) =>
            files.at(`${spec.home}/data/${spec.db}/000001.vlog`)?.writtenMs ?? 0
          const best = sim.hosts.reduce((one, other) =>
            writtenMs(other) >= writtenMs(one) ? other : one,
          ).name
          const { heights } = (await real.apply(context)) as MigrationFacts['rankStores']
          return { heights, best, target: heights[best] ?? 0 }
        },
      }),
    }),
  'the look for a running member before the sequencer starts': inSteps({ startSource: withoutPrecheck }),
  'the look for a member that is away before a restart': inSteps({ restartNode: withoutPrecheck }),
  'the wait for a healthy cluster before a drill strikes': inSteps({ strikeNode: withoutPrecheck }),
  'the look for leaving members before the switch': inSteps({ arm: withoutPrecheck }),
  'the restoring of tried files': inScript('(restore_all)', ':'),
  'the copy of an edited file': inScript('ln -PT --', ':'),
  'the last comparison of the files before the fence': inSteps({ fence: withoutPrecheck }),
  'the limit of two repairs a day by watchers': inScript('then echo spent; exit 0; fi', 'then :; fi'),
  "the pause between two watchers' repairs": inScript('then echo recent; exit 0; fi', 'then :; fi'),
} satisfies Record<string, Mutant>

export type Guard = keyof typeof mutants
