// evha dies between any two commands of a step, and its changes so far stay. The step's verify must then answer "not
// yet" or "done" without an error, and a repeated step must end well.
import { expect } from 'vitest'
import type { Remote } from '../../../src/remote/remote.ts'
import type { Host } from '../../../src/step-kit/step.ts'
import { toFinishGate } from './day.ts'
import { day } from './days.ts'
import { atStart, type Context, fail, type Part, type Parts } from './parts.ts'

/** The same hosts, but evha dies after this many commands: running commands end, and no new one starts. */
function dyingAfter(context: Context, commands: number): { mortal: Context; died: () => boolean } {
  let left = commands
  const spend = () => {
    if (left-- <= 0) throw new Error('evha is dead')
  }
  const dying = ({ spec, remote }: Host): Host => ({
    spec,
    remote: new Proxy(remote, {
      get: (target, name: keyof Remote) => {
        const real = target[name]
        if (typeof real !== 'function') return real
        const bound = real.bind(target) as (...args: unknown[]) => unknown
        if (name !== 'run' && name !== 'stream' && name !== 'send') return bound
        return async (...args: unknown[]) => {
          spend()
          return bound(...args)
        }
      },
    }),
  })
  const nodes = context.nodes.map(dying)
  const same = (host: Host) => nodes[context.nodes.indexOf(host)] as Host
  return {
    mortal: { ...context, nodes, source: same(context.source), peers: context.peers.map(same) },
    died: () => left < 0,
  }
}

/** Tries each step with one more command before each death, until it survives. `deaths` gets the name of each. */
function dyingEverywhere(names: readonly string[], deaths: string[]): Parts {
  const part: Part = (real) => ({
    apply: async (context) => {
      for (let commands = 0; ; commands++) {
        const { mortal, died } = dyingAfter(context, commands)
        try {
          const measured = await real.apply(mortal)
          if (!died()) return measured
        } catch (thrown) {
          if (!died()) throw thrown
        }
        deaths.push(real.name)
        const found = await real.verify(context)
        // The machine would continue from here, so this run does too, without the rest of the step.
        if (found.done) return found.output as never
      }
    },
  })
  return Object.fromEntries(names.map((name) => [name, part]))
}

const migrate = `migrate RUNBOOK ${toFinishGate}`
const found = 'a step that died after any of its commands is found out by its verify, and done again'

// A stream that the death has cut is begun again within the same step.
day(`on the way there: ${found}`, { breaks: /write files of the store.* once more/ }, async (today) => {
  const names = ['preparePeers', 'copySigner', 'seedData', 'smoke', 'startQuorum', 'startRest']
  const deaths: string[] = []
  expect((await today.run(4, migrate, dyingEverywhere(names, deaths))).outcome).toBe('migrated')
  expect([...new Set(deaths)]).toEqual(names)
})

day(`on the way back: ${found}`, async (today) => {
  const paths = () =>
    today.sim.hosts.flatMap(({ name, files }) => [...files.all().keys()].map((path) => `${name} ${path}`))
  const before = new Set(paths())
  const names = ['revokePermits', 'stopRaft', 'disarm', 'returnDecision', 'unfence', 'startSource']
  const deaths: string[] = []
  await today.expectExit(5, migrate, { ...dyingEverywhere(names, deaths), weighCommit: atStart(fail) })
  expect([...new Set(deaths)]).toEqual(names)

  // tidy removes the run's lease from the hosts, so each death needs a process of its own.
  let [commands, code] = [0, null as number | null]
  for (; code === null; commands += 3) {
    const tidy: Part = (real) => ({
      apply: async (context) => {
        const { mortal, died } = dyingAfter(context, commands)
        return real.apply(mortal).finally(() => (died() ? today.kill() : undefined))
      },
    })
    ;({ code } = await today.type('abort', { tidy }))
  }
  expect([code, commands > 6]).toEqual([5, true])
  expect(paths().filter((path) => !before.has(path) && /signer|evha|ev-node\.service/.test(path))).toEqual([])
})
