// A run reports all of its downtime, and starts no window that it knows would go back.
import { expect, test } from 'vitest'
import { reportOf } from '../../src/run/report/report.ts'
import { Evha, type Workstation } from './evha.ts'
import type { SimHost } from './host.ts'
import { followPrinted, type PrintedScene } from './printed.ts'
import type { Sim } from './sim.ts'
import type { Service } from './systemd.ts'

async function holds(scene: Omit<PrintedScene, 'lost'>): Promise<void> {
  const { wrong, story } = await followPrinted({ ...scene, lost: [] })
  expect(wrong, story.slice(-12).join('\n')).toEqual([])
}

const lastGate = ({ questions }: Sim) => Object.fromEntries(questions.at(-1)?.evidence ?? [])
const unitOf = ({ systemd, spec }: SimHost) => systemd.service(spec.unit) as Service
const reportOn = (sim: Sim, laptop: Workstation) => reportOf(new Evha(sim, laptop, () => null).stateDir)

test('a stall and the restarts after the commit are at the finish gate and in the report, also while no evha ran', () =>
  holds({
    verb: 'migrate',
    at: { state: 'gate.finish', nth: 1 },
    meanwhile: async (sim, type, laptop) => {
      await type('resume', { answers: 'later' })
      expect(Object.keys(lastGate(sim))).not.toContain('stalls')
      expect(reportOn(sim, laptop)).toMatchObject({ stalls: [], restarts: [] })

      for (const host of sim.hosts) host.systemd.stop(unitOf(host))
      await sim.timeline.wait(40_000)
      for (const host of sim.hosts) host.systemd.start(unitOf(host))
      await sim.timeline.wait(60_000)
      await type('resume')
      expect(lastGate(sim)).toMatchObject({
        stalls: expect.stringMatching(/^no block for 4\d\.\d s after block \d+$/),
        restarts: expect.stringMatching(/^node-1 .*node-5 /),
      })
      const { outcome, stalls, restarts } = reportOn(sim, laptop)
      expect(outcome).toBe('migrated')
      expect(stalls?.map(({ durationMs }) => Math.floor(durationMs / 10_000))).toEqual([4])
      expect(restarts?.map(({ node }) => node)).toEqual(sim.hosts.map(({ name }) => name))
    },
  }))

test('the cutover gate stays shut while a host is too slow for the cutover, and the sequencer keeps running', () =>
  holds({
    verb: 'migrate',
    at: { state: 'gate.cutover', nth: 1 },
    meanwhile: async (sim, type) => {
      const [slow, before] = [sim.hosts[2] as SimHost, unitOf(sim.source).invocation]
      slow.slowness = 300
      expect(await type('resume')).toMatchObject({
        end: {
          exitCode: 3,
          failure: { message: expect.stringMatching(/^the hosts are too slow.*node-3 answers last/) },
        },
      })
      expect(unitOf(sim.source)).toMatchObject({ active: 'active', invocation: before })
      slow.slowness = 1
    },
  }))

test('a wait for a member says every ten seconds for whom it waits', () =>
  holds({
    verb: 'restart',
    at: { state: 'gate.restart', nth: 1 },
    meanwhile: async (sim, type) => {
      const heard: string[] = []
      sim.hears = (text) => heard.push(text)
      // Only the start of a node is slow.
      let late: SimHost | undefined
      sim.meets = (host, argv) => {
        if (late !== undefined || !/systemctl (re)?start/.test(argv.join(' '))) return
        late = host
        const inside = host.in.bind(host)
        host.in = (ms, act) => inside(ms >= 200 && ms <= 500 ? 35_000 : ms, act)
        sim.timeline.in(5_000, () => {
          host.in = inside
        })
      }
      await type('resume')
      const waits = heard.filter((text) => text.startsWith('waiting: '))
      expect(waits.length).toBeGreaterThanOrEqual(2)
      for (const text of waits) expect(text).toContain(late?.name)
    },
  }))
