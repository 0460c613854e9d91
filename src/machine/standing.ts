/** What runs on the hosts in a state of the run, and what happens when a machine is lost there. */
export interface Standing {
  /** What is running now. */
  readonly runs: string
  /** What happens when this machine is gone this second. */
  readonly workstation: string
  readonly source: string
  /** Any one host except the source. */
  readonly peer: string
}

const sourceGoesOn =
  'the chain stops with {source}, as it would without evha, and continues when its host is up again'
const chainGoesOn = 'the chain keeps running; no host waits for the workstation'
const deadManReturns =
  'a few seconds after the last heartbeat the dead-man switch of {source} starts it again as the single sequencer'
const sourceAfterBoot =
  'nobody produces until the host of {source} is up again; its dead-man switch then starts {source} as the single sequencer. If the host never comes back, a person has to decide'
const untilResumed = 'until you type `evha resume` or `evha adopt RUNBOOK`'
const whileQuorum = 'the chain keeps running as long as a quorum is up'

/** Each state names one of these in its meta; a test compares them with the effects of its steps. */
export const standings = {
  alone: {
    runs: '{source} produces alone; no node runs Raft',
    workstation: chainGoesOn,
    source: sourceGoesOn,
    peer: 'the chain keeps running; the run stops at that host, and `evha resume` tries it again',
  },
  upgrading: {
    runs: '{source} produces alone, or is restarting with the new or the old version',
    workstation:
      'the host of {source} completes a restart that has begun, and restores the old version if no block comes',
    source: 'the chain is down until its host is up again; the host then completes the restart',
    peer: 'the chain does not need it; `evha abort` ends the run without that host',
  },
  fencing: {
    runs: '{source} still produces alone; evha is blocking new starts of its unit',
    workstation: 'the chain keeps running; the dead-man switch of {source}, once armed, restores the permit',
    source: sourceAfterBoot,
    peer: 'the chain keeps running; the run goes back by itself',
  },
  stopped: {
    runs: 'nobody produces: {source} is stopped or about to be, fenced, and its store is locked; no node runs Raft',
    workstation: deadManReturns,
    source: sourceAfterBoot,
    peer: 'the run goes back by itself',
  },
  warm: {
    runs: 'nobody produces: fewer than a quorum of peers wait in Raft mode, too few to elect a leader',
    workstation: `${deadManReturns}; the switches of the peers stop their Raft processes`,
    source: sourceAfterBoot,
    peer: 'the run goes back by itself',
  },
  deciding: {
    runs: 'nobody produces: the waiting nodes are up, and the decision file on {source} says how to continue',
    workstation:
      'a few seconds after the last heartbeat the dead-man switch of {source} follows the decision file. If it says "open", {source} starts as the single sequencer. If it says "committed", {source} joins the waiting nodes, and the cluster produces',
    source:
      'nobody produces until the host of {source} is up again; its dead-man switch then follows the decision file',
    peer: 'before the decision the run goes back by itself; after it evha starts another peer with the same content',
  },
  starting: {
    runs: 'the waiting nodes need one more node for a quorum; the cluster may produce at any moment',
    workstation:
      'the cluster produces: if that node was not started yet, {source} joins in its place a few seconds after the last heartbeat',
    source: 'the cluster starts without it; {source} cannot come back as a single sequencer',
    peer: 'evha starts another peer with the same content, or {source} joins; if too few are left, the chain is down until that host is back',
  },
  joining: {
    runs: 'the cluster produces; the remaining nodes are joining',
    workstation: `the cluster keeps running with its nodes, and the others stay out ${untilResumed}`,
    source: 'the cluster keeps running; {source} cannot come back as a single sequencer',
    peer: 'if only a quorum is up, the chain is down until that host is back or another node has joined',
  },
  cluster: {
    runs: 'the cluster produces; {source} is one of its members',
    workstation: chainGoesOn,
    source: `${whileQuorum}; if {source} leads, another node is elected within seconds`,
    peer: `${whileQuorum}; if that node leads, another one is elected within seconds`,
  },
  oneAway: {
    runs: 'the cluster produces with one node less: that node is down, or on its way back',
    workstation: 'the chain keeps running, and the host of that node starts it again',
    source: whileQuorum,
    peer: whileQuorum,
  },
  allStopped: {
    runs: 'nobody produces: all members are stopped, or are being stopped or started',
    workstation: `the chain is down ${untilResumed}, unless a quorum runs`,
    source: 'evha starts the other members, and that one stays stopped until a repair',
    peer: 'evha starts the other members, and that one stays stopped until a repair',
  },
  oneOut: {
    runs: 'the cluster produces with one node less: that node is out until it is repaired',
    workstation: `the chain keeps running; that node stays out ${untilResumed}`,
    source: whileQuorum,
    peer: whileQuorum,
  },
  switching: {
    runs: 'the members run, or are stopped for some seconds; each of them can only start again as it was',
    workstation:
      'a few seconds after the last heartbeat each host starts its member again as it was, and the cluster produces',
    source: 'the run goes back by itself: the members start again as they were',
    peer: 'the run goes back by itself: the members start again as they were',
  },
  newWaiting: {
    runs: 'nobody produces: the members are stopped, and fewer than a quorum of them wait for {source}',
    workstation:
      'a few seconds after the last heartbeat {source} starts again as it was, those that wait vote for it, and the cluster produces',
    source:
      'nobody produces until the host of {source} is up again; its dead-man switch then starts it as it was',
    peer: 'the run goes back by itself: the members start again as they were',
  },
  goingOver: {
    runs: 'nobody produces: some members wait, and the decision file on {source} says with which list it starts',
    workstation:
      'a few seconds after the last heartbeat the dead-man switch of {source} follows the decision file. If it says "open", {source} starts as it was; if it says "committed", with the new list. Those that wait vote for it, and the cluster produces',
    source:
      'nobody produces until the host of {source} is up again; its dead-man switch then follows the decision file',
    peer: 'before the decision the run goes back by itself; after it the chain is down until that host is back',
  },
  startingNew: {
    runs: 'a quorum of the members starts with the new list; the cluster may produce at any moment',
    workstation: `the cluster produces with the members that were started; the others stay out ${untilResumed}`,
    source: 'the chain is down until its host is back',
    peer: 'if only a quorum was started, the chain is down until that host is back',
  },
  goingBack: {
    runs: '{source} produces alone if it was not stopped yet, otherwise nobody does; evha is stopping the Raft processes',
    workstation: 'the dead-man switch of {source} starts it again, unless it produces already',
    source: sourceAfterBoot,
    peer: 'that host counts as one that runs Raft; evha continues as long as fewer than a quorum of hosts are silent',
  },
  backAlone: {
    runs: '{source} was started as the single sequencer; fewer than a quorum could run Raft',
    workstation: chainGoesOn,
    source: sourceGoesOn,
    peer: 'the chain keeps running; `evha resume` cleans that host up once it is back',
  },
  asked: {
    runs: 'the cluster, as it was when you asked for the rollback: nodes that had started keep running',
    workstation: 'the nodes keep running; `evha resume` asks you again',
    source: whileQuorum,
    peer: whileQuorum,
  },
  rollingBack: {
    runs: 'nobody produces once the cluster is stopped; each host can start its member again by itself until the decision file on {source} says "returned"',
    workstation:
      'a few seconds after the last heartbeat the hosts start the cluster again as it was; if the file says "returned" by then, {source} continues alone instead',
    source: 'the chain is down until its host is up again; after a minute evha asks you how to continue',
    peer: 'if that host could hold a higher block than the others, evha waits for it, and after a minute asks you how to continue',
  },
  halfSeen: {
    runs: 'nobody produces: the members are stopped, and evha cannot see everything that could hold a higher block',
    workstation: `the chain is down ${untilResumed}; evha then reads everything once more and asks again`,
    source: 'the cluster can be started again without it; a rollback needs its host',
    peer: 'one more host that may hold a higher block; the gate names it when it asks again',
  },
  startingAgain: {
    runs: 'the members are being started again; nobody produces until a quorum of them runs',
    workstation: `the hosts continue by themselves. Only if evha had asked you before, members that were not started yet wait ${untilResumed}`,
    source: 'the cluster starts without it, if the others are a quorum',
    peer: 'the cluster starts without it, if the others are a quorum',
  },
  halting: {
    runs: 'a height was signed twice: evha takes the permit of every node and kills it, so that none signs',
    workstation: `nodes that were not stopped yet keep running ${untilResumed}`,
    source:
      'evha has taken its permits, or the next `evha resume` does; without a permit a reboot starts nothing',
    peer: 'evha has taken its permits, or the next `evha resume` does; without a permit a reboot starts nothing',
  },
  noChain: {
    runs: 'nothing: the chain does not exist yet, and none of its nodes can start',
    workstation: `no host waits for the workstation; the prepared files stay ${untilResumed}`,
    source:
      'the run stops at that host, and `evha resume` tries it again; the new key may be lost, but it has signed no block',
    peer: 'the run stops at that host, and `evha resume` tries it again',
  },
  beginning: {
    runs: 'the nodes of the new chain are being started; it makes blocks once a quorum of them runs',
    workstation: `nodes that were started keep running, and the others stay out ${untilResumed}`,
    source: 'the chain starts and keeps running as long as a quorum is up',
    peer: 'the chain starts and keeps running as long as a quorum is up',
  },
  asFound: {
    runs: 'the members as they were; the chain produces only if a quorum of them runs',
    workstation: 'nothing changes; no host waits for the workstation',
    source: 'the gate names that host as lost when it asks again',
    peer: 'the gate names that host as lost when it asks again',
  },
  held: {
    runs: 'nobody produces: the members that answer are stopped, and their units cannot start',
    workstation: `the chain is down ${untilResumed}`,
    source: '`evha resume` asks again, and names that host as lost',
    peer: '`evha resume` asks again, and names that host as lost',
  },
  retiring: {
    runs: 'nobody produces until one node is started as the single sequencer; no member that answers can run Raft again',
    workstation: `the chain is down ${untilResumed}, unless that node was started`,
    source: 'another `evha recover RUNBOOK` continues without that host',
    peer: 'another `evha recover RUNBOOK` continues without that host',
  },
  recovered: {
    runs: 'one node was started as the single sequencer; the members that answered are fenced',
    workstation: chainGoesOn,
    source: 'if that node is the sequencer, the chain is down until its host is up again',
    peer: 'if that node is the sequencer, the chain is down until its host is up again',
  },
  unknown: {
    runs: 'the evidence contradicts itself, so evha claims nothing here; `evha report` shows what is known',
    workstation: 'nothing changes: evha starts nothing until a person has looked',
    source: 'evha starts nothing in its place',
    peer: 'evha starts nothing in its place',
  },
} as const satisfies Record<string, Standing>

export type StandingName = keyof typeof standings

/** The sentences with the source's name. */
export function standingIn(name: StandingName, source: string): Standing {
  const filled = (text: string) => text.replaceAll('{source}', () => source)
  const { runs, workstation, source: ofSource, peer } = standings[name]
  return {
    runs: filled(runs),
    workstation: filled(workstation),
    source: filled(ofSource),
    peer: filled(peer),
  }
}
