// A command that takes a node down counts the votes that Raft has at that moment.
import { expect, test } from 'vitest'
import type { SimHost } from './host.ts'
import { asked } from './later.ts'
import { followPrinted, type PrintedScene } from './printed.ts'
import { runbookOf, type Sim } from './sim.ts'
import type { Service } from './systemd.ts'

async function holds(scene: Omit<PrintedScene, 'lost'>): Promise<void> {
  const { wrong, story } = await followPrinted({ ...scene, lost: [] })
  expect(wrong, story.slice(-12).join('\n')).toEqual([])
}

const failed = (message: string) => ({ end: { failure: { message: expect.stringContaining(message) } } })
const lastGate = ({ questions }: Sim) => JSON.stringify(questions.at(-1))

test('a runbook that names three of five members blocks a restart and a drill, and a recovery names the others', () =>
  holds({
    verb: 'restart',
    meanwhile: async (sim, type, laptop) => {
      laptop.disk.write('/runbook.yaml', runbookOf(3).text)
      for (const verb of ['restart', 'drill'] as const) {
        expect(await type(verb)).toMatchObject(failed('members that the runbook does not name: node-4@'))
        await sim.timeline.wait(2_000)
      }
      laptop.cutFrom.add(sim.hosts[2] as SimHost)
      expect(await type('recover', { lost: ['node-3'] })).toMatchObject(failed('are a majority'))
      await type('abort')
      laptop.cutFrom.clear()
      await sim.timeline.wait(2_000)
      await type('recover', { answers: 'later' })
      expect(lastGate(sim)).toMatch(/not listed","node-4@\S+, node-5@/)
      await type('abort')
    },
  }))

test('a restart stops no node while Raft does not reach another one', () =>
  holds({
    verb: 'restart',
    at: { state: 'gate.restart', nth: 1 },
    meanwhile: async (sim, type) => {
      const follower = sim.nodes().findLast(({ writes }) => !writes)?.host as SimHost
      const [{ files }, path] = [follower, `${follower.spec.raftDir}/raft-log.db`]
      const [old, write, tell] = [files.read(path) ?? '', files.write.bind(files), sim.tell.bind(sim)]
      sim.tell = (line) => {
        tell(line)
        if (!line.includes('evha: node.restart')) return
        files.write = (at, text, ...more) => write(at, at === path ? old : text, ...more)
        files.write(path, old)
      }
      await sim.timeline.wait(5_000)
      expect(await type('resume')).toMatchObject(failed(`${follower.name} is out of the cluster, so`))
      ;[sim.tell, files.write] = [tell, write]
    },
  }))

test('a restart that was interrupted between two nodes asks again', () =>
  holds({
    verb: 'restart',
    at: { state: 'node.back', nth: 1 },
    meanwhile: async (sim, type) => {
      const starts = () => sim.hosts.map(({ systemd, spec }) => systemd.service(spec.unit)?.invocation)
      const before = starts()
      expect(await type('resume', { answers: 'later' })).toMatchObject({ end: { exitCode: 4 } })
      expect(before).not.toContain(undefined)
      expect(starts()).toEqual(before)
    },
  }))

test('a repair does not succeed while its node ends soon after it has become healthy', async () => {
  const repair = async (killAfterMs: number | null) => {
    let tookMs = 0
    const { story } = await followPrinted({
      verb: 'repair',
      at: { state: 'gate.repair', nth: 1 },
      lost: [],
      meanwhile: async (sim, type) => {
        const { systemd, spec } = sim.hosts.find(({ name }) => name === asked.repair.node) as SimHost
        if (killAfterMs !== null)
          sim.timeline.in(killAfterMs, () => systemd.kill(systemd.service(spec.unit) as Service))
        const startedMs = sim.timeline.now
        await type('resume')
        tookMs = sim.timeline.now - startedMs
      },
    })
    return { tookMs, tries: story.filter((line) => line.includes('evha: member.back')).length }
  }
  const calm = await repair(null)
  expect(calm.tries).toBe(1)
  expect((await repair(calm.tookMs - 3_000)).tries).toBe(2)
})
