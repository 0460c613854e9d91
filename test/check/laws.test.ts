// What holds for every snapshot.
import { expect, test } from 'vitest'
import { textOf } from '../../src/base/advice.ts'
import { producingIn } from '../../src/check/producing.ts'
import type { Snapshot } from '../../src/check/snapshot.ts'
import { judge, judgeChain } from '../../src/check/verdict.ts'
import { clusterReport } from '../../src/operate/check/cluster-report.ts'
import { type Changes, clusterWith, everyCondition, is, noBlock, snapshotWith } from './snapshot.ts'

/** The path of every measured value, so that a new one is covered without a change here. */
const measuredIn = (tree: object, at = ''): string[] =>
  Object.entries(tree).flatMap(([key, value]: [string, unknown]) => {
    if (typeof value !== 'object' || value === null) return []
    return 'value' in value ? [at + key] : measuredIn(value, `${at}${key}.`)
  })

const parts = measuredIn(snapshotWith())
/** No rule that reads these can block. */
const harmless = /^(roundTrips|forced|users|ports|updates|nodes\.\d\.(daStart|guardOnDa))$/
const withUnknown = (paths: readonly string[]) =>
  snapshotWith(Object.fromEntries(paths.map((path) => [path, { unknown: `${path} timed out` }])))

function holdsWithUnknown(paths: readonly string[]): void {
  const snapshot = withUnknown(paths)
  const verdict = judge(snapshot)
  const isHealthy = paths.every((path) => harmless.test(path))
  // An unknown value is neither good nor bad.
  expect(verdict.state, paths.join()).toBe(isHealthy ? 'healthy' : 'unknown')
  expect(clusterReport(clusterWith(), snapshot, verdict).ok).toBe(isHealthy)
  const ids = verdict.findings.map(({ id }) => id).filter((id) => id !== 'no-proxy')
  expect(new Set(ids), paths.join()).toEqual(new Set(['not-checked']))
}

test('each part of a healthy snapshot, and each two, made unknown: not checked, never healthy, never an alarm', () => {
  expect(parts.length).toBeGreaterThan(35)
  for (const [k, one] of parts.entries()) for (const other of parts.slice(k)) holdsWithUnknown([one, other])
})

test('the same for 300 larger sets', () => {
  let seed = 57
  const random = () => {
    seed = (seed * 48_271) % 2_147_483_647
    return seed / 2_147_483_647
  }
  for (let k = 0; k < 300; k++) {
    const share = random()
    holdsWithUnknown([parts[0] ?? '', ...parts.filter(() => random() < share)])
  }
})

/** Every combination of the members' conditions, with and without new blocks. */
function* clusters(): Generator<readonly [string, Snapshot]> {
  const choices = [null, ...everyCondition]
  const triples = choices.flatMap((a) => choices.flatMap((b) => choices.map((c) => [a, b, c])))
  for (const triple of triples)
    for (const rest of [[], [noBlock]] as Changes[][]) {
      const changes = triple.flatMap((condition, k) => (condition === null ? [] : [is(k + 1, condition)]))
      yield [`${triple.join()}${rest.length === 0 ? '' : ', no block'}`, snapshotWith(...rest, ...changes)]
    }
}

test('whatever is wrong with the members: one cause, whose fix is neither refused nor a wait, and one word everywhere', () => {
  for (const [name, snapshot] of clusters()) {
    const { state, cause, findings, roster } = judge(snapshot)
    expect(state === 'healthy', name).toBe(name === ',,')
    expect(cause === null, name).toBe(state === 'healthy')
    expect(cause?.id, name).not.toBe('member-waits')
    for (const { host, cure, fix } of findings) {
      const others = roster.voting.filter(({ spec }) => spec.name !== host)
      // A repair refuses without a quorum of the others.
      if (textOf(cure).startsWith('evha repair'))
        expect(others.length, name).toBeGreaterThanOrEqual(roster.quorum)
      if (textOf(cure).startsWith('evha check')) expect(fix, name).toBeDefined()
    }
    // A slow host is never called lost, and never sent to a recovery.
    const slow = name.split(',').flatMap((one, k) => (one === 'slow' ? [`node-${k + 1}`] : []))
    expect(
      findings.filter(
        ({ host, id, level }) => slow.includes(host) && level === 'blocks' && id !== 'not-checked',
      ),
      name,
    ).toEqual([])
    // A gate and the last lines say what check says.
    expect(judgeChain(snapshot).state, name).toBe(state)
    const { says } = producingIn(snapshot)
    expect(says.startsWith('the cluster produces') && says.includes('a majority needs'), name).toBe(false)
    if (says.startsWith('the cluster produces')) expect(state, name).not.toBe('down')
  }
})
