import { dayMs } from '../../base/time-words.ts'
import type { ClusterView, MemberView } from '../../check/watch/view.ts'
import type { WatchStatus } from '../../operate/watch/watcher.ts'
import type { LaneStatus, ProxyStatus } from '../../traffic/proxy-socket.ts'

/** What a scrape reads. `runbook` is the path with the options that a command needs beside it. */
export type Scraped = WatchStatus & {
  readonly chain: string
  readonly runbook: string
  readonly version: string
}

/** An unknown value makes no sample. */
type Value = number | boolean | null | undefined
type Sample = readonly [labels: Readonly<Record<string, string>>, value: Value]
type Samples = (scraped: Scraped) => readonly Sample[]

const ofCluster =
  (value: (view: ClusterView) => Value): Samples =>
  ({ view }) => [[{}, view && value(view)]]
const ofMembers =
  (value: (member: MemberView) => Value): Samples =>
  ({ view }) =>
    view?.members.map((member) => [{ node: member.name }, value(member)]) ?? []
const ofProxies =
  (value: (status: ProxyStatus) => Value): Samples =>
  ({ view }) =>
    view?.proxies.map(({ name, status }) => [{ proxy: name }, value(status)]) ?? []
const ofLanes =
  (key: keyof LaneStatus): Samples =>
  ({ view }) =>
    view?.proxies.flatMap(({ name, status }) =>
      Object.entries(status.lanes).map(([lane, own]): Sample => [{ proxy: name, lane }, own[key]]),
    ) ?? []
const per = (unit: number, ms: number | null) => (ms === null ? null : ms / unit)

/** Every metric with its help. Those that end in `_total` are counters. docs/automation.md is made from this list. */
export const metrics: Readonly<Record<string, readonly [help: string, samples: Samples]>> = {
  evha_cluster_up: [
    '1 while the chain makes blocks, 0 while it is down',
    ofCluster(({ produces }) => produces),
  ],
  evha_members_voting: ['how many members vote', ofCluster(({ voting }) => voting)],
  evha_members_spare: ['how many more members may fail', ofCluster(({ spare }) => spare)],
  evha_member_role: [
    '1 for the present `role` of a `node`: leader, follower or out; 0 for the other two',
    ({ view }) =>
      view?.members.flatMap((member) =>
        ['leader', 'follower', 'out'].map(
          (role): Sample => [{ node: member.name, role }, member.role && member.role === role],
        ),
      ) ?? [],
  ],
  evha_member_height: ['the newest block of a `node`', ofMembers(({ pulse }) => pulse?.height)],
  evha_member_da_submitted_height: [
    'the last block that a `node` knows to be submitted to DA',
    ofMembers(({ pulse }) => pulse?.submitted),
  ],
  evha_member_da_included_height: [
    'a `node` has seen every block up to this one on DA',
    ofMembers(({ pulse }) => pulse?.included),
  ],
  evha_guard_up: [
    '1 while the guard of a `node` runs, 0 while it is stopped or hangs',
    ofMembers(({ guard }) => guard?.isUp),
  ],
  evha_guard_actions_total: [
    'how often the guard of a `node` has ended it, rolled it back or caught it up since the boot',
    ofMembers(({ guard }) => guard?.actions),
  ],
  evha_last_block_age_seconds: [
    "the age of the newest block, by the watcher's clock",
    ofCluster(({ blockAgeMs }) => per(1_000, blockAgeMs)),
  ],
  evha_da_lag_blocks: ['how many blocks are not submitted to DA', ofCluster(({ daLag }) => daLag)],
  evha_da_funds_left_seconds: [
    `how long the DA funds of a \`node\` would last if it led; a day has ${dayMs / 1_000}`,
    ofMembers(({ fundsLeftMs }) => per(1_000, fundsLeftMs)),
  ],
  evha_da_token_left_seconds: [
    'the time until the DA token of a `node` expires',
    ofMembers(({ tokenLeftMs }) => per(1_000, tokenLeftMs)),
  ],
  evha_leader_changes_total: [
    'the changes of the leader that the watcher has seen',
    ({ leaderChanges }) => [[{}, leaderChanges]],
  ],
  evha_heights_signed_twice: [
    'at how many heights the members differ from each other or from DA',
    ofCluster(({ signedTwice }) => signedTwice),
  ],
  evha_proxy_requests_waiting: [
    'the requests that wait at a `proxy` for a leader',
    ofProxies(({ waiting }) => waiting),
  ],
  evha_proxy_requests_held_total: [
    'the requests that have waited at a `proxy`; a run sets it to 0',
    ofProxies(({ counters }) => counters.held),
  ],
  evha_proxy_requests_refused_total: [
    'the requests at a `proxy` that no node has answered; a run sets it to 0',
    ofProxies(({ counters }) => counters.refused),
  ],
  evha_proxy_calls_running: ["the wallets' calls that run in a `lane` of a `proxy`", ofLanes('running')],
  evha_proxy_calls_queued: [
    "the wallets' calls that wait for a place in a `lane` of a `proxy`",
    ofLanes('queued'),
  ],
  evha_proxy_calls_refused_total: [
    "the wallets' calls that a `proxy` has refused because their `lane` was full",
    ofLanes('refused'),
  ],
  evha_finding: [
    '1 for each finding of `check`, by `id`, `severity` (blocks, warns or notes) and `node`',
    ({ view }) => view?.findings.map(({ id, level, host }) => [{ id, severity: level, node: host }, 1]) ?? [],
  ],
  evha_last_complete_inspection_timestamp_seconds: [
    'when every rule that can block was last checked on every host',
    ({ completeMs }) => [[{}, per(1_000, completeMs)]],
  ],
  evha_repairs_total: [
    'the repairs by this watcher, by `outcome`: repaired or failed',
    ({ repairs }) => Object.entries(repairs).map(([outcome, count]) => [{ outcome }, count]),
  ],
  evha_watch_info: [
    "always 1; it has evha's `version`, and the `runbook` for the commands in alerts",
    ({ runbook, version }) => [[{ runbook, version }, 1]],
  ],
}

/** Each scrape has a registry of its own, so no value outlives its measurement. */
export async function exposition(
  scraped: Scraped,
): Promise<{ readonly type: string; readonly text: string }> {
  // No other command pays for loading it.
  const { Counter, Gauge, Registry } = (await import('prom-client')).default
  const registry = new Registry()
  registry.setDefaultLabels({ chain: scraped.chain })
  for (const [name, [help, samples]] of Object.entries(metrics)) {
    const known = samples(scraped).filter(([, value]) => value != null)
    if (known[0] === undefined) continue
    const settings = { name, help, labelNames: Object.keys(known[0][0]), registers: [registry] }
    const metric = name.endsWith('_total') ? new Counter(settings) : new Gauge(settings)
    for (const [labels, value] of known)
      if (metric instanceof Gauge) metric.set(labels, Number(value))
      else metric.inc(labels, Number(value))
  }
  return { type: registry.contentType, text: await registry.metrics() }
}
