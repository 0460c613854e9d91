// Something that a rollback may need is lost during it, and stays away. Each choice that evha names must bring the
// chain back.
import { expect, test } from 'vitest'
import { kept, signerPath } from '../../src/host/systemd/unit-files.ts'
import { sampleOf } from '../samples.ts'
import type { FaultKind } from './faults.ts'
import type { SimHost } from './host.ts'
import type { Choice } from './session.ts'
import type { Sim } from './sim.ts'
import { simulate } from './simulate.ts'

const states = ['gate.rollback', 'rollback.stop', 'rollback.forbid', 'rollback.rank', 'rollback.restore']
const lost: readonly (readonly [FaultKind, readonly Choice[]])[] = [
  ['DA falls silent', ['wait']],
  ['DA falls silent for good', ['forward', 'unseen']],
  ['a peer stays away', ['wait', 'forward', 'unseen']],
  ['the source stays away', ['wait', 'forward']],
]
const cells = lost.flatMap(([kind, choices]) =>
  choices.flatMap((choice) => states.map((state) => [kind, state, choice] as const)),
)

test.each(sampleOf(cells, 2))(
  '%s in %s, and the operator chooses to %s: the chain produces again',
  async (kind, state, choice) => {
    const { broken, story } = await simulate({
      seed: 1,
      nodes: 3,
      goal: 'roll back',
      quiet: true,
      choice,
      faults: [{ kind, state, nth: 2 }],
    })
    expect(broken, story.join('\n')).toEqual([])
  },
)

// Before the stop the run goes back instead: test/sim/days/da-at-stop.test.ts.
test.each(['window.sync', 'window.prove', 'gate.commit', 'commit.start'])(
  'a DA that stops answering in %s costs no attempt',
  async (state) => {
    const { broken, story, commands } = await simulate({
      seed: 1,
      nodes: 3,
      goal: 'migrate',
      quiet: true,
      faults: [{ kind: 'DA falls silent for good', state, nth: 1 }],
    })
    expect(broken, story.join('\n')).toEqual([])
    expect(commands).toBe(1)
  },
)

/** Breaks something that the rollback needs as soon as it is requested, and repairs it after the refusal. */
const broken: readonly (readonly [what: string, RegExp, (sim: Sim) => () => void])[] = [
  [
    'a silent DA',
    /DA may hold a higher block than the stores/,
    (sim) => {
      sim.daIsSilent = true
      return () => {
        sim.daIsSilent = false
      }
    },
  ],
  ['a missing old unit', /its old unit is not at/, ({ source }) => without(source, kept(source.spec).unit)],
  ['a missing key', /signer.json is missing/, ({ source }) => without(source, signerPath(source.spec))],
  [
    'Raft logs that cannot be read',
    /the Raft logs of node-2, node-3 cannot be read/,
    ({ hosts }) => {
      const back = hosts.slice(1).map((host) => without(host, `${host.spec.raftDir}/raft-log.db`))
      return () => {
        for (const one of back) one()
      }
    },
  ],
]

/** The file stays away, though a simulated node writes its Raft log anew with each block. */
function without({ files }: SimHost, path: string): () => void {
  const aside = `${path}.aside`
  const write = files.write.bind(files)
  write(aside, files.read(path) ?? '')
  files.remove(path)
  files.write = (to, ...rest) => write(to === path ? aside : to, ...rest)
  return () => {
    files.write = write
    write(path, files.read(aside) ?? '')
    files.remove(aside)
  }
}

test.each(broken)('%s is seen before anything is stopped, and named', async (_what, words, breaks) => {
  let mend: (() => void) | null = null
  let wasBroken = false
  const { story, broken: judged } = await simulate({
    seed: 1,
    nodes: 3,
    goal: 'roll back',
    quiet: true,
    prepare: (sim) => {
      sim.meets = () => {
        if (sim.lastState === 'gate.rollback' && !wasBroken) {
          wasBroken = true
          mend = breaks(sim)
        } else if (sim.story.some((line) => line.includes('exit 3'))) {
          mend?.()
          mend = null
        }
      }
    },
  })
  const text = story.join('\n')
  expect(judged, text).toEqual([])
  const refused = text.search(/exit 3: .*, and evha has stopped nothing/)
  expect(refused, text).toBeGreaterThan(0)
  expect(text).toMatch(words)
  expect(text.indexOf('evha: rollback.stop')).toBeGreaterThan(refused)
})

test('a trial start that fails for lack of its private network does not close the way back', async () => {
  const { story, broken } = await simulate({
    seed: 1,
    nodes: 3,
    goal: 'roll back',
    quiet: true,
    prepare: (sim) => {
      sim.meets = () => {
        if (sim.lastState === 'gate.finish')
          for (const { systemd } of sim.hosts) systemd.lacksNamespaces = true
      }
    },
  })
  const text = story.join('\n')
  expect(broken, text).toEqual([])
  expect(text).not.toContain('exit 3')
  expect(text).toContain('evha: rollback.stop')
})
