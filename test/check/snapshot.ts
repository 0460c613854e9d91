// healthy.json is the snapshot of three real nodes on real Celestia, by record.ts. node-3 leads.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { Cluster } from '../../src/check/host-loss.ts'
import type { Snapshot } from '../../src/check/snapshot.ts'
import { judge } from '../../src/check/verdict.ts'
import { shown } from '../../src/step-kit/finding.ts'

const text = readFileSync(join(import.meta.dirname, 'healthy.json'), 'utf8')

/** Values by their dotted path; a step into a measured value needs no `value`. `nodes.*` means each node. */
export type Changes = Readonly<Record<string, unknown>>

type Tree = Record<string, unknown>

function set(tree: Tree, [key = '', ...rest]: readonly string[], value: unknown): void {
  const at = key in tree || !('value' in tree) ? tree : (tree['value'] as Tree)
  for (const one of key === '*' ? Object.keys(at) : [key]) {
    if (rest.length > 0) set(at[one] as Tree, rest, value)
    else at[one] = structuredClone(value)
  }
}

export function snapshotWith(...all: readonly Changes[]): Snapshot {
  const snapshot = JSON.parse(text) as Tree
  for (const [path, value] of all.flatMap(Object.entries)) set(snapshot, path.split('.'), value)
  return snapshot as unknown as Snapshot
}

/** The verdict with its cures as text. */
export function judged(snapshot: Snapshot) {
  const { findings, cause, ...verdict } = judge(snapshot)
  const all = findings.map((one) => shown(one))
  return { ...verdict, findings: all, cause: all.find((_, k) => findings[k] === cause) ?? null }
}

/** What the runbook of that cluster says, with these proxies. */
export function clusterWith(...proxies: readonly string[]): Cluster {
  const nodes = snapshotWith().nodes.map(({ spec }) => spec)
  const route = proxies.length === 0 ? null : { port: 9090, listen: { host: '', port: 9190 }, proxies }
  const traffic = { isAsked: route !== null, route, fullNodes: [], hosts: [] }
  return { chain: 'c', nodes, source: nodes[0] ?? expect.fail('no node'), quorum: 2, traffic }
}

/** `LEVEL ID HOST` of each finding that the healthy snapshot does not have. */
export function foundWith(...all: readonly Changes[]): string[] {
  const lines = (snapshot: Snapshot) =>
    judge(snapshot).findings.map(({ level, id, host }) => `${level} ${id} ${host}`)
  const usual = lines(snapshotWith())
  return lines(snapshotWith(...all)).filter((line) => !usual.includes(line))
}

const unknown = { unknown: 'no answer in time' }
const of = (node: number | '*', changes: Changes): Changes =>
  Object.fromEntries(
    Object.entries(changes).map(([path, value]) => [
      `nodes.${node === '*' ? node : node - 1}.${path}`,
      value,
    ]),
  )

const silentRpc = { 'status.height': null, 'status.isLeader': false, 'later.height': null, 'log.produced': 0 }
const down = { ...silentRpc, 'status.reason': 'unitNotRunning' }
const parts = ['log', 'later', 'isCutOff', 'settings', 'raftMembers', 'unmounted', 'da', 'daStart']
const unread = Object.fromEntries(parts.map((part) => [part, unknown]))

/** What can be wrong with one member, as evha sees it. */
const conditions = {
  lost: {
    status: { value: { unit: null, height: null, isLeader: false, reason: 'hostUnreachable' } },
    ...unread,
  },
  slow: { status: unknown, ...unread },
  stopped: { ...down, 'status.unit.active': 'inactive', 'status.unit.sub': 'dead' },
  crashing: {
    ...down,
    'status.unit.active': 'activating',
    'status.unit.sub': 'auto-restart',
    'log.error': 'panic: boom',
  },
  broken: {
    ...down,
    'status.unit.active': 'activating',
    'log.refuses': { height: 12, error: 'invalid last app hash' },
  },
  waiting: { ...silentRpc, 'status.reason': 'closed' },
  cutOff: { isCutOff: { value: true } },
  stuck: { 'status.height': 20, 'later.height': 20, 'log.produced': 0 },
  restarted: { 'later.hasStayedUp': false },
  alone: { 'status.reason': 'noRaft', 'status.isLeader': false },
} as const satisfies Record<string, Changes>

export type Condition = keyof typeof conditions
export const everyCondition = Object.keys(conditions) as Condition[]

export const is = (node: number | '*', condition: Condition): Changes => of(node, conditions[condition])
export const on = of

/** No member gets a block while evha watches. */
export const noBlock = of('*', { 'later.height': 53, 'status.height': 53 })
