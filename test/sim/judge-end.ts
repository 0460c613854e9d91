import { holdPath } from '../../src/host/fence/hold.ts'
import { keyAsidePath } from '../../src/host/fence/key-aside.ts'
import { snapshotTree } from '../../src/host/listing/snapshot.ts'
import { signerPath } from '../../src/host/systemd/unit-files.ts'
import { readJournal } from '../../src/journal/read-journal.ts'
import type { JournalRecord } from '../../src/journal/record.ts'
import { findRun } from '../../src/journal/runs.ts'
import type { RunEvent } from '../../src/machine/decider.ts'
import { procedureIn } from '../../src/run/procedures/procedure-in.ts'
import { weighs } from './approvals.ts'
import { heightOf, type Store } from './chain.ts'
import { authorizedKeys } from './direct.ts'
import { mount, unwatched } from './disk.ts'
import type { Workstation } from './evha.ts'
import { followed } from './followed.ts'
import type { Sim } from './sim.ts'

/** The state of the run, read from its files without any process of evha. */
export function finalState(
  sim: Sim,
  { disk }: Workstation,
): { path: string; says: string; final: boolean; procedure: string } {
  const run = followed(sim, disk)
  if (run === null) return { path: 'nothing', says: 'no run was begun', final: false, procedure: '' }
  const { path, says, final } = run.view
  return { path, says, final, procedure: procedureIn(run.records).name }
}

/** Checks everything that must be true for a finished run. */
export async function judgeEnd(sim: Sim, workstation: Workstation): Promise<void> {
  const { path, procedure } = finalState(sim, workstation)
  judgeJournal(sim, workstation)
  // Restarting nodes come back and a leader is elected; then the chain must continue.
  await settle(sim, 45_000)
  const before = highest(sim)
  await settle(sim, 12_000)
  for (const height of sim.chain.signedTwice()) sim.judge.say(`height ${height} is signed twice`)
  if (path === 'needsHuman') return sim.judge.say('a human is needed although every host is there')
  if (procedure === 'repair') judgeRepair(sim, path)
  const writers = sim.nodes().filter((node) => node.writes)
  if (procedure === 'replace' && path === 'done') judgeMembers(sim)
  if (procedure === 'bootstrap') judgeNewChain(sim, path)
  if (procedure === 'bootstrap' && path === 'aborted') return
  judgeKeys(sim, path)
  if (writers.length !== 1) sim.judge.say(`at the end ${writers.length} processes write, in ${path}`)
  if (highest(sim) <= before) sim.judge.say(`at the end the chain is down at ${before}, in ${path}`)
  const [writer] = writers
  if (writer !== undefined) judgeBlocks(sim, writer.store)
  if (
    (path === 'done' || path === 'gate.finish') &&
    writer !== undefined &&
    writer.isSingle !== (procedure === 'recover')
  )
    sim.judge.say(
      writer.isSingle
        ? 'it says migrated, and a single sequencer runs'
        : 'it says recovered, and a cluster runs',
    )
  if (
    procedure === 'migrate' &&
    (path === 'aborted' || path === 'rolledBack' || path === 'window.returned') &&
    writer?.isSingle === false
  )
    sim.judge.say(`it says ${path}, and a cluster runs`)
}

/** One key and one genesis on every host; after an abort neither, and nothing else of the chain. */
function judgeNewChain(sim: Sim, path: string): void {
  const isBegun = path !== 'aborted'
  for (const name of ['signer.json', 'genesis.json']) {
    const texts = new Set(sim.hosts.map(({ files, spec }) => files.read(`${spec.home}/config/${name}`)))
    if (texts.size !== 1 || texts.has(null) === isBegun)
      sim.judge.say(`at the end, in ${path}, ${name} is not what it has to be on every host`)
  }
  for (const { files, spec, name } of sim.hosts)
    if (
      !isBegun &&
      [spec.home, spec.paths.evha, `${spec.paths.units}/${spec.unit}`].some((one) => files.exists(one))
    )
      sim.judge.say(`at the end, in ${path}, something of the chain is left on ${name}`)
}

/** The member is back and may start, or it is held; the others are unchanged. */
function judgeRepair(sim: Sim, path: string): void {
  const up = sim.nodes().length
  if (path === 'done' && up !== sim.hosts.length) sim.judge.say(`it says repaired, and ${up} nodes run`)
  for (const { files, name, spec } of sim.hosts) {
    if (files.exists(snapshotTree(spec).root))
      sim.judge.say(`at the end, in ${path}, a snapshot is left on ${name}`)
    if (path === 'done' && files.exists(holdPath(spec, 'repair')))
      sim.judge.say(`at the end, in ${path}, ${name} cannot be started`)
  }
}

/**
 * Each member must be able to lead. One that is missing in its own Raft directory votes, but never starts an election.
 */
function judgeMembers(sim: Sim): void {
  for (const { host, raft, config } of sim.nodes())
    if (!raft?.voters.some(({ id }) => id === config?.raft.nodeId))
      sim.judge.say(`at the end the Raft directory of ${host.name} does not name it: it would never lead`)
}

/** At every end of a run its own key and that key's authorization are gone, and the sequencer's key is in its place. */
function judgeKeys(sim: Sim, path: string): void {
  const { source } = sim
  if (!source.files.exists(signerPath(source.spec)) || source.files.exists(keyAsidePath(source.spec)))
    sim.judge.say(`at the end, in ${path}, the key of ${source.name} is not in its place`)
  for (const { files, name } of sim.hosts) {
    if (files.read(authorizedKeys) !== 'ssh-ed25519 operator\n')
      sim.judge.say(`at the end, in ${path}, the login keys of ${name} are not what they were`)
    if ([...files.all().keys()].some((file) => file.includes('/seed/')))
      sim.judge.say(`at the end, in ${path}, a key of the run is left on ${name}`)
  }
}

const highest = (sim: Sim): number => Math.max(0, ...sim.chain.signed.keys())

async function settle(sim: Sim, ms: number): Promise<void> {
  let over = false
  sim.timeline.in(ms, () => {
    over = true
  })
  await sim.timeline.until(() => over || sim.judge.broken.length > 0, ms + 1)
}

/** Every signed block must be part of the continuing chain. */
function judgeBlocks(sim: Sim, store: Store | null): void {
  const kept = new Set<string>()
  for (let at = store; at !== null; at = at.below) kept.add(at.top.hash)
  for (const [height, blocks] of sim.chain.signed)
    if (height <= heightOf(store))
      for (const block of blocks)
        if (!kept.has(block.hash)) sim.judge.say(`block ${height} of ${block.by} is lost`)
  if (highest(sim) > heightOf(store)) sim.judge.say(`the chain goes on below block ${highest(sim)}`)
}

/** The journal's chain of hashes is complete, and its story is possible. */
function judgeJournal(sim: Sim, { disk }: Workstation): void {
  const { path, free } = mount(disk, unwatched)
  try {
    const { records } = readJournal(findRun(path).dir)
    judgeApprovals(sim, records)
  } catch (thrown) {
    sim.judge.say(`the journal cannot be read: ${String(thrown)}`)
  } finally {
    free()
  }
}

/** An approval counts only for evidence that was measured after the last resume, in the same attempt. */
function judgeApprovals(sim: Sim, records: readonly JournalRecord[]): void {
  let weighed = new Set<string>()
  for (const record of records) {
    if (record.type === 'resumed') weighed = new Set()
    if (record.type === 'outcome' && record.ok) weighed.add(record.step)
    if (record.type !== 'event') continue
    const event = record.event as unknown as RunEvent
    if (event.type === 'NEXT_ATTEMPT') weighed = new Set()
    if (event.type === 'APPROVE' && !weighed.has(weighs[event.gate] ?? ''))
      sim.judge.say(
        `an approval of ${event.gate} counts although nothing was weighed since the run was taken up`,
      )
  }
}
