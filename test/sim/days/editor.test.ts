import { expect } from 'vitest'
import { unitPath } from '../../../src/host/systemd/unit-files.ts'
import { sampleOf, sampleSeed, takesAll } from '../../samples.ts'
import { anyEdit, type EditedFile, makeEdit, withEnvironment } from '../editor.ts'
import { Random } from '../random.ts'
import { confirm, type Day, toFinishGate } from './day.ts'
import { day } from './days.ts'
import { after, atEnd, atStart, type Parts } from './parts.ts'

// Somebody edits, replaces or removes a start file before any step. The seed chooses hosts, file and edit.

interface Way {
  /** Brings the hosts to where the command begins. */
  setUp?(today: Day): Promise<unknown>
  readonly line: string
  readonly steps: string
  /** What else happens on this way. */
  parts?(today: Day): Parts
  readonly hosts?: 5
}

const window = 'arm fence stopSource finalSync proveEqual warmPeers'
const migrate = `migrate RUNBOOK ${toFinishGate}`
const rollback = {
  setUp: (today: Day) => today.migrated('at the finish gate'),
  line: `rollback ${confirm('rollback')}`,
}
const killedAfter = (step: string) => (today: Day) => ({ [step]: atEnd(() => today.kill()) })
const cluster = (today: Day) => today.migrated()
const replace = {
  hosts: 5,
  setUp: async (today: Day) => {
    today.names(1, 2, 3)
    await today.migrated()
    today.names(1, 2, 3, 4, 5)
  },
  line: `replace RUNBOOK ${confirm('replace')}`,
} as const

const ways: Readonly<Record<string, Way>> = {
  'a migration': {
    line: migrate,
    steps: `preparePeers copySigner seedData smoke weighCutover ${window} weighCommit decide startQuorum startRest verifyElection soak`,
  },
  'a migration with Ctrl-C': {
    line: migrate,
    steps: `weighCutover ${window} killCopies revokePermits stopRaft disarm returnDecision checkConfigs unfence startSource seeBlock`,
    parts: (today) => ({ warmPeers: after(() => today.pressCtrlC()) }),
  },
  'a migration that is killed in the window': {
    line: migrate,
    steps: `weighCutover ${window}`,
    parts: killedAfter('warmPeers'),
  },
  'a migration that is killed after the commit': {
    line: migrate,
    steps: `${window} weighCommit decide`,
    parts: killedAfter('decide'),
  },
  'a rollback': {
    ...rollback,
    steps: 'weighRollback stopAll forbidRaft rankStores restoreBest moveRaftDirs startSingle seeSingleBlock',
  },
  'a rollback that is killed early': {
    ...rollback,
    steps: 'stopAll forbidRaft rankStores restoreBest',
    parts: killedAfter('restoreBest'),
  },
  'a rollback that is killed late': {
    ...rollback,
    steps: 'weighRollback stopAll restoreBest moveRaftDirs',
    parts: killedAfter('moveRaftDirs'),
  },
  'a recovery': {
    setUp: cluster,
    line: `recover RUNBOOK ${confirm('recover')}`,
    steps: 'weighRecover stopMembers rankStores copyBest retireMembers startSingle seeSingleBlock',
  },
  'a replacement': {
    ...replace,
    steps: 'layNew copyStore stageMembers weighReplace arm stopMembers startWaiting goOver seeNew joinRest',
  },
  'a replacement that is killed': {
    ...replace,
    steps: 'weighReplace arm stopMembers startWaiting',
    parts: killedAfter('startWaiting'),
  },
  'a restart of all': {
    setUp: cluster,
    line: `restart RUNBOOK --together --config log.level=debug ${confirm('restart')}`,
    steps: 'layNew weighRestart haltAll swapAll startAll clearUp',
  },
}

const points = Object.entries(ways).flatMap(([name, way]) =>
  way.steps.split(' ').map((step) => ({ name, way, step })),
)
const rounds = takesAll ? Array.from({ length: 12 }, (_, round) => round) : [sampleSeed]

for (const round of rounds)
  for (const [k, { name, way, step }] of sampleOf([...points.entries()], 2))
    day(`${name}, with an edit before ${step} (round ${round})`, { hosts: way.hosts ?? 3 }, async (today) => {
      const { sim } = today
      withEnvironment(sim.source)
      await way.setUp?.(today)
      const edit = anyEdit(new Random(round * 1_000 + k), sim.hosts.slice(0, 3))
      let edited: EditedFile[] | undefined
      let editedMs = 0
      const strikes = atStart(() => {
        edited ??= makeEdit(edit)
        editedMs ||= sim.timeline.now
      })
      const others = way.parts?.(today) ?? {}
      const { said, code } = await today.type(way.line, {
        ...others,
        [step]: (real) => ({ ...others[step]?.(real), ...strikes(real) }),
      })
      const tookMs = sim.timeline.now - editedMs
      sim.tell(
        `somebody ${edit.how} the ${edit.file} on ${edit.hosts.map((host) => host.name)}; exit ${code}: ${said.slice(-1_200)}`,
      )
      expect(edited, 'the run came to that step').toBeDefined()
      expect(said).not.toContain('unexpected')

      await today.wait(30_000)
      if (today.writer === '' && edit.file === 'key' && edit.how !== 'edits') {
        // evha has no copy of the key.
        const [askedMs, { head }] = [sim.timeline.now, today]
        const told = code === null ? (await today.type('resume')).said : said
        // The other members may be a quorum.
        const blockMs = sim.chain.signed.get(head + 1)?.[0]?.atMs
        if (blockMs === undefined) expect(told).toMatch(/signer\.json|key file/)
        expect(
          code === null ? (blockMs ?? sim.timeline.now) - askedMs : tookMs,
          told.slice(-900),
        ).toBeLessThan(60_000)
        return
      }
      await today.nextBlock()
      for (const { host, path, is } of edited ?? []) {
        if (is === null || edit.file === 'key') continue
        const mark = is.endsWith('playbook\n') ? '# by the playbook' : is
        const has = (one: string) => host.files.read(one)?.includes(mark) === true
        if (has(path) || (edit.file === 'drop-in' && has(unitPath(host.spec)))) continue
        expect(has(`${path}.evha-edited`), `the edit of ${path} on ${host.name} is kept`).toBe(true)
        if (code !== null) expect(said).toContain('.evha-edited')
      }
    })
