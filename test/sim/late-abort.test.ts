// `evha abort` ends a bootstrap, a replacement or a recovery from any state, whichever hosts are gone.
import { expect, test } from 'vitest'
import { claimPath } from '../../src/host/fence/claim.ts'
import { permitDirs } from '../../src/host/fence/permits.ts'
import { signerPath } from '../../src/host/systemd/unit-files.ts'
import { explainRun } from '../../src/run/report/explain.ts'
import { statusOf } from '../../src/run/report/report.ts'
import { switchFiles } from '../../src/steps/replace/next.ts'
import { sampleSeed, someOf, takesAll } from '../samples.ts'
import { mount, unwatched } from './disk.ts'
import type { Workstation } from './evha.ts'
import type { SimHost } from './host.ts'
import type { Came } from './operator.ts'
import { followPrinted, type PrintedScene, sampled } from './printed.ts'
import type { Sim } from './sim.ts'
import { workstation } from './simulate.ts'

const nodes = (...numbers: readonly number[]) => numbers.map((k) => `node-${k}`)
const losses = [nodes(), nodes(1), nodes(1, 2, 3), nodes(3, 4, 5), nodes(1, 2, 3, 4, 5)]
const outcomeOf = (came: Came) => (came.kind === 'ended' ? came.end.outcome : came.kind)
const runOf = (came: Came) => (came.kind === 'ended' ? came.end.run : '')
const stateDirOf = ({ disk }: Workstation) => mount(disk, unwatched).path
const node = (sim: Sim, k: number) => sim.hosts[k - 1] as SimHost

async function bringBack(sim: Sim): Promise<void> {
  for (const host of sim.hosts) if (!host.up) host.boot()
  await sim.timeline.wait(60_000)
}

async function holds(scene: PrintedScene): Promise<void> {
  const { wrong, story } = await followPrinted(scene)
  const commands = story.filter((line) => / evha( ends| refuses|:)|\$ evha/.test(line))
  expect.soft(wrong, `${JSON.stringify(scene)}\n${commands.slice(-6).join('\n')}`).toEqual([])
}

test.each(['bootstrap', 'replace', 'recover'] as const)(
  'one abort ends a %s, and the printed command cleans the hosts when they are back',
  { timeout: 3_600_000 },
  async (verb) => {
    const { log } = await followPrinted({ verb, lost: [] })
    for (const [k, at] of sampled(log).entries())
      for (const lost of losses.filter((_, i) => takesAll || i === (sampleSeed + k) % losses.length))
        await holds({
          verb,
          at,
          lost,
          meanwhile: async (sim, type) => {
            const ended = await type('abort')
            expect(outcomeOf(ended)).toMatch(/^(aborted|suspended|replaced|bootstrapped|recovered)$/)
            await bringBack(sim)
            const needsResume = ended.kind === 'ended' && ended.end.next?.startsWith('evha resume')
            const cleaned = await type(needsResume ? 'resume' : 'abort', { run: runOf(ended) })
            expect(outcomeOf(cleaned)).toMatch(/^(aborted|replaced|bootstrapped|recovered)$/)
            if (verb !== 'recover') expect(sim.source.files.exists(claimPath(sim.source.spec))).toBe(false)
          },
        })
  },
)

test.each(['bootstrap', 'replace'] as const)('a minority is enough to abort a %s at its gate', (verb) =>
  holds({
    verb,
    at: { state: `gate.${verb}`, nth: 1 },
    lost: nodes(3, 4, 5),
    meanwhile: async (sim, type) => {
      expect(outcomeOf(await type('abort'))).toBe('aborted')
      expect(sim.source.files.exists(claimPath(sim.source.spec))).toBe(false)
      await bringBack(sim)
      await type('abort')
      expect(node(sim, 5).files.exists(signerPath(node(sim, 5).spec))).toBe(false)
    },
  }),
)

test('a replacement that was suspended before it had the lease is not taken for older than the migration', () =>
  holds({
    verb: 'replace',
    at: { state: 'prepare.new', nth: 14 },
    lost: nodes(1, 2, 3, 4, 5),
    meanwhile: async (sim, type) => {
      const ended = await type('abort')
      expect(outcomeOf(ended)).toBe('suspended')
      await bringBack(sim)
      expect(outcomeOf(await type('abort', { run: runOf(ended) }))).toBe('aborted')
    },
  }))

const permit = ({ spec }: SimHost) => `${permitDirs(spec).durable}/raft`
const oldRaft = ({ spec }: SimHost) => switchFiles(spec).before

test.each([
  ['bootstrap', 4, permit],
  ['replace', 4, permit],
  ['replace', 2, oldRaft],
] as const)('the abort of a %s removes nothing when node-%i is further than the journal', (verb, k, sign) =>
  holds({
    verb,
    at: { state: `gate.${verb}`, nth: 1 },
    lost: [],
    meanwhile: async (sim, type) => {
      const host = node(sim, k)
      host.files.makeDirs(permitDirs(host.spec).durable)
      host.files.write(sign(host), '')
      expect(await type('abort')).toMatchObject({
        end: { outcome: 'suspended', exitCode: 6, failure: { hint: expect.stringContaining('--lost NAME') } },
      })
      expect(sim.hosts.every(({ files, spec }) => files.exists(signerPath(spec)))).toBe(true)
      // The host answers, and is left out all the same.
      expect(outcomeOf(await type('abort', { lost: [host.name] }))).toBe('aborted')
      expect(host.files.exists(signerPath(host.spec))).toBe(true)
    },
  }),
)

test.each([
  ['this workstation', null],
  ['another workstation', 0],
  ['a workstation whose clock is a day behind', -86_400_000],
])('a suspended replacement stays ended after a recovery from %s', (_, clockOffsetMs) =>
  holds({
    verb: 'replace',
    at: { state: 'cluster.join', nth: 1 },
    lost: nodes(1, 4, 5),
    meanwhile: async (sim, type, laptop) => {
      const ended = await type('abort')
      expect(outcomeOf(ended)).toBe('suspended')
      await sim.timeline.wait(2_000)
      const at = clockOffsetMs === null ? laptop : { ...workstation(sim, 'desk', 'recover'), clockOffsetMs }
      expect(outcomeOf(await type('recover', { lost: nodes(1, 4, 5) }, at))).toBe('recovered')
      await bringBack(sim)
      for (const verb of ['abort', 'resume'] as const)
        expect(await type(verb, { run: runOf(ended) })).toMatchObject({
          error: { message: expect.stringContaining('has taken the chain over') },
        })
      expect(statusOf(stateDirOf(laptop), runOf(ended)).outcome).not.toBe('suspended')
      // The hosts that have come back are fenced.
      await type('recover')
    },
  }),
)

test('a suspended replacement that another workstation completes is finished here too', () =>
  holds({
    verb: 'replace',
    at: { state: 'cluster.join', nth: 1 },
    lost: nodes(1, 4, 5),
    meanwhile: async (sim, type, laptop) => {
      const run = runOf(await type('abort'))
      const stateDir = stateDirOf(laptop)
      const { choices } = explainRun(stateDir, run)
      expect(choices.map(({ command }) => command)).toContain(statusOf(stateDir, run).next)
      await bringBack(sim)
      const desk = workstation(sim, 'desk', 'replace')
      expect(await type('adopt', { run: 'none-such' }, desk)).toMatchObject({
        error: { kind: 'usage', message: expect.stringContaining('that ends with none-such') },
      })
      expect(await type('adopt', { run: run.slice(-4) }, desk)).toMatchObject({
        end: { run, outcome: 'replaced' },
      })
      await type('abort', { run })
      expect(statusOf(stateDir, run).outcome).toBe('replaced')
    },
  }))

test('the abort of a finished run ends the claim that it has left, and no other', () =>
  holds({
    verb: 'replace',
    lost: [],
    meanwhile: async (sim, type) => {
      const run = runOf(await type('resume'))
      const { files, spec } = sim.source
      for (const holder of ['another-run', run]) {
        files.write(claimPath(spec), `${holder} root@laptop 2026-01-01T00:00:00Z\n`)
        await type('abort', { run })
        expect(files.exists(claimPath(spec))).toBe(holder !== run)
      }
    },
  }))

test('a suspended recovery starts nothing while a later run is open', () =>
  holds({
    verb: 'recover',
    at: { state: 'alone.start', nth: 1 },
    lost: [],
    meanwhile: async (sim, type) => {
      const ended = await type('abort')
      await sim.timeline.wait(2_000)
      expect(outcomeOf(await type('recover', { answers: 'later' }))).toBe('waiting')
      expect(await type('abort', { run: runOf(ended) })).toMatchObject({ error: { kind: 'usage' } })
      await type('resume')
    },
  }))

test('a replacement drops the old Raft directory that an earlier one has left', () =>
  holds({
    verb: 'replace',
    at: { state: 'check', nth: 1 },
    lost: [],
    meanwhile: async (sim, type) => {
      const host = node(sim, 2)
      host.files.makeDirs(oldRaft(host))
      expect(outcomeOf(await type('resume', { answers: 'later' }))).toBe('waiting')
      expect(host.files.exists(oldRaft(host))).toBe(false)
    },
  }))

test.each([
  ['replace', 'cluster.tidy'],
  ['rollback', 'rollback.block'],
] as const)('a %s that is killed in %s still ends its claim', async (verb, state) => {
  const { log } = await followPrinted({ verb, lost: [] })
  const points = log.filter((point) => point.state === state)
  expect(points).not.toEqual([])
  for (const at of someOf(points, 6))
    await holds({
      verb,
      at,
      lost: [],
      meanwhile: async (sim, type) => {
        await type('resume')
        expect(sim.source.files.exists(claimPath(sim.source.spec))).toBe(false)
      },
    })
})
