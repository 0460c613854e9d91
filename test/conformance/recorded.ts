import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Outcome } from './observation.ts'

/** What a release of the real node showed. */
export interface Recorded {
  readonly release: string
  /** The build: its commit, and how it differs from stock. */
  readonly node: string
  /** Day of the recording. */
  readonly day: string
  readonly cases: Readonly<Record<string, Outcome>>
}

const path = join(import.meta.dirname, 'recorded.json')

/** Each release with all its cases, the oldest first. In the file a release has only those that it changed. */
export function readRecords(file = path): Recorded[] {
  const records: Recorded[] = []
  for (const one of JSON.parse(readFileSync(file, 'utf8')) as Recorded[])
    records.push({ ...one, cases: { ...records.at(-1)?.cases, ...one.cases } })
  return records
}

export function writeRecords(records: readonly Recorded[], file = path): void {
  const changes = records.map((one, k) => {
    const changed = Object.entries(one.cases).filter(([name]) => isChanged(name, one, records[k - 1]))
    return { ...one, cases: Object.fromEntries(changed) }
  })
  writeFileSync(file, `${JSON.stringify(changes, null, 1)}\n`)
}

export const isChanged = (name: string, one: Recorded, other: Recorded | undefined): boolean =>
  !isDeepStrictEqual(one.cases[name], other?.cases[name])

/** The record of this release, or else of the newest one before it. */
export const recordFor = (records: readonly Recorded[], release: string): Recorded | undefined =>
  records.findLast((one) => inOrder(one.release, release) <= 0)

/** Adds or renews a release. A case that showed nothing this time keeps its earlier observation. */
export function withRecord(records: readonly Recorded[], next: Recorded): Recorded[] {
  const seen = Object.entries(next.cases).filter(([, { kind }]) => kind === 'seen')
  const cases = { ...recordFor(records, next.release)?.cases, ...Object.fromEntries(seen) }
  return [...records.filter(({ release }) => release !== next.release), { ...next, cases }].sort((a, b) =>
    inOrder(a.release, b.release),
  )
}

const inOrder = (a: string, b: string) => a.localeCompare(b, 'en', { numeric: true })
