// What an operator types in a journey.
import { expect } from 'vitest'
import type { CheckReport, Report, ShownFinding } from '../../src/run/api.ts'
import type { Ended } from '../output-of.ts'
import { confirm, type Site } from './site.ts'

/** The words after `evha`. The manual's names for a runbook stand for the site's. */
export type Line = string | readonly string[]

export const toFinishGate = ['cutover', 'commit'] as const
export const toTheEnd = ['cutover', 'commit', 'finish'] as const

export const wordsFor = (site: Site, line: Line, ...gates: string[]): string[] => [
  ...(typeof line === 'string' ? line.split(' ') : line).map((word) =>
    ['RUNBOOK', 'runbook.yaml', 'my-chain.yaml'].includes(word) ? site.runbook : word,
  ),
  ...confirm(site, ...gates),
]

/** Both outputs, without the line breaks that depend on the terminal. */
interface Said {
  readonly said: string
}

/** Types a command with these gates approved, and expects its exit code. */
export async function expectExit(
  site: Site,
  code: number,
  line: Line,
  ...gates: string[]
): Promise<Ended & Said> {
  const words = wordsFor(site, line, ...gates)
  const ended = await site.evha(...words)
  const told = `evha ${words.join(' ')}\n${ended.stdout.slice(0, 2_000)}\n${ended.stderr.slice(-3_000)}`
  expect(ended.code, told).toBe(code)
  return { ...ended, said: `${ended.stdout} ${ended.stderr}`.replace(/\s+/g, ' ') }
}

/** The same with `--json`, for a command that prints the report of a run. */
export async function expectReport(
  site: Site,
  code: number,
  line: Line,
  ...gates: string[]
): Promise<Report & Said> {
  const { stdout, said } = await expectExit(site, code, [...wordsFor(site, line), '--json'], ...gates)
  return { ...(JSON.parse(stdout) as Report), said }
}

/** Types a command, and kills evha after a step. */
export async function killedAfter(site: Site, step: string, line: Line, ...gates: string[]): Promise<void> {
  const { code, stderr } = await site.killedAt(`step.${step}.after`, ...wordsFor(site, line, ...gates))
  expect(code, `evha did not come to ${step}\n${stderr}`).toBeNull()
}

/** Brings a migration to its end or to the finish gate, with every node in. */
export async function migrates(
  site: Site,
  line: Line = 'migrate RUNBOOK',
  gates: readonly string[] = toTheEnd,
): Promise<Report & Said> {
  const report = await expectReport(site, gates.includes('finish') ? 0 : 4, line, ...gates)
  expect(report, report.said.slice(-3_000)).toMatchObject({
    outcome: 'migrated',
    nodesVoting: site.names.length,
    hashContinuity: true,
    firstClusterHeight: (report.lastOldHeight ?? Number.NaN) + 1,
    forks: [],
  })
  return report
}

/**
 * Types a rollback or a recovery. A stop in the middle of a block leaves that block in Raft logs alone, and evha then asks
 * (docs/rolling-back.md). The operator answers that one question, and the witness shows whether anybody had the block.
 */
export async function goesAlone(site: Site, line: Line, gate: 'rollback' | 'recover'): Promise<Report> {
  // A lab has no guard that would heal its leader. The callers judge finality by the blocks.
  const gates = gate === 'rollback' ? [gate, 'finality'] : [gate]
  const code = gate === 'rollback' ? 5 : 0
  const ended = await site.evha(...wordsFor(site, line, ...gates), '--json')
  const report = JSON.parse(ended.stdout) as Report
  const [, signed, stored] =
    /block (\d+) was signed, as the Raft log of \S+ says, but the highest store ends at (\d+)/.exec(
      ended.stderr,
    ) ?? []
  if (report.state === 'gate.unseen' && Number(signed) === Number(stored) + 1)
    return expectReport(site, code, line, ...gates, 'unseen')
  expect(ended.code, ended.stderr.slice(-3_000)).toBe(code)
  return report
}

export type Checked = CheckReport & { readonly blockers: readonly ShownFinding[] }

export async function check(site: Site): Promise<Checked> {
  const { code, stdout, stderr } = await site.evha('check', site.runbook, '--json')
  const report = JSON.parse(stdout) as CheckReport
  expect(report, stdout + stderr).toHaveProperty('findings')
  const blockers = report.findings.filter(({ level }) => level === 'blocks')
  expect(code === 0, stdout).toBe(blockers.length === 0)
  return { ...report, blockers }
}

const patient = { timeout: 150_000, interval: 1_000 }

/** Checks until it has a blocker like this one. */
export async function blocker(site: Site, what: RegExp): Promise<ShownFinding> {
  let found: readonly ShownFinding[] = []
  const whats = async () => {
    found = (await check(site)).blockers
    return found.map((one) => one.what)
  }
  await expect.poll(whats, patient).toContainEqual(expect.stringMatching(what))
  return found.find((one) => what.test(one.what)) ?? expect.fail()
}
