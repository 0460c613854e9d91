// The decisions of the real guard, as tables. A row names the facts that differ from those of a process that has just started.
import { spawnSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { shellFile, withLibraries } from '../../../src/base/shell-files.ts'

const guard = withLibraries(
  'unit=u raftHost=h raftPort=1\n. guard-start.sh\n. guard-observe.sh\n. guard-decide.sh',
)
const ofThree = 'quorum=2 rank=0 rest=1 blockWait=5 hold=all abstains=1 isCutOff=0 remedies=on'

function run(facts: string, commands: string): string {
  const program = `${guard}\ninitial_facts\n${ofThree}\n${facts}\n${commands}`
  const { stdout, stderr } = spawnSync('bash', ['--norc', '-u', '-c', program], { encoding: 'utf8' })
  expect(stderr).toBe('')
  return stdout.trim()
}

type Row = readonly [when: string, facts: string, expected: string]

const table = (title: string, base: string, commands: string, rows: readonly Row[]) =>
  describe(title, () => {
    test('its rows name only what the guard has', () => {
      const names = `${base} ${rows.map(([, facts]) => facts).join(' ')}`.match(/\w+(?==)/g) ?? []
      expect(names.filter((name) => !new RegExp(`\\b${name}\\b`).test(guard))).toEqual([])
    })
    for (const [when, facts, expected] of rows)
      test(`${when}: ${expected || 'nothing'}`, () =>
        expect(run(`${base} ${facts}`, commands)).toBe(expected))
  })

const action = 'decide; echo "$action"'
const started =
  'wasHeld=1 isLogRead=1 isCompared=1 logged=100 committed=99 highest=100 voters=2 fitPeers=2 isTurn=1'
const member = `${started} hasAnswered=1 listens=1 stored=100 disk=ok client=ok da=ok`
const elected = `${member} role=leader isOwnTerm=1 runsAsLeader=1`

table('a member is elected', elected, action, [
  ['its store has every block', '', 'allow'],
  ['as the first leader of a cluster', 'logged=0', 'allow'],
  ['it lacks a block', 'stored=99', 'level'],
  ['it lacks a block, and could still win a later term', 'stored=99 abstains=0', 'none'],
  ['its log is not committed yet', 'stored=99 hold=level', 'none'],
  ['its log is committed', 'stored=99 hold=level committed=100', 'end_stale'],
  ['as a follower it may still take that block', 'stored=99 hold=level committed=100 runsAsLeader=0', 'none'],
  ['its log is never committed', 'stored=99 hold=level roleAge=16', 'end_stale'],
  ['it could still give the lead away and live on', 'runsAsLeader=0', 'level'],
  ['it never begins to lead', 'runsAsLeader=0 hold=level roleAge=46', 'end_stalled'],
  ['the log is of another term', 'isOwnTerm=0 hasSigned=1', 'none'],
  ['that stays so', 'isOwnTerm=0 roleAge=20', 'end'],
  ['the log cannot be read', 'isLogRead=0 hold=level roleAge=4', 'end'],
  ['its host has known a higher block', 'highest=101 hold=level roleAge=4', 'end'],
  ['the same with a new Raft directory', 'highest=101 logged=0 hold=level roleAge=4', 'end'],
  ['DA is not read since the boot', 'isCompared=0 hold=level roleAge=4', 'end'],
  ['its state is in doubt', 'isStateInDoubt=1 hold=level roleAge=4', 'end'],
  ['it has signed behind the filter', 'hasSigned=1', 'stop_for_leak'],
  ['it has signed before it had a guard', 'hasSigned=1 wasHeld=0 stored=99', 'allow'],
])

table('evha tries a build', `${elected} isProving=1 entryIdle=2`, action, [
  ['no block is begun', '', 'none'],
  ['none is ever begun', 'roleAge=46', 'end'],
  ['the first barrier is new', 'barriers=1 entryIdle=1', 'none'],
  ['the first barrier waits', 'barriers=1', 'level'],
  ['the first barrier passes', 'barriers=2', 'stop_for_leak'],
  ['the second barrier waits', 'barriers=2 hold=level', 'end_proved'],
  ['it signs without a second barrier', 'hasSigned=1 hold=level', 'stop_for_leak'],
])

table('a leader may sign', `${elected} hold=none hasProduced=1`, action, [
  ['it makes blocks', '', 'none'],
  ['evha has named the next leader', 'hasSuccessor=1', 'hand_over'],
  ['it makes none', 'idle=21', 'end_stalled'],
  ['it makes none, with a bare quorum', 'idle=21 voters=1', 'end_stalled'],
  ['no follower takes its entries', 'idle=21 voters=0', 'none'],
  ['a restart has not helped', 'idle=21 stalls=1', 'none'],
  ['it waits for its peers', 'idle=35 hasProduced=0', 'none'],
  ['the chain is lazy', 'idle=61 blockWait=125', 'none'],
  ["its leader's part has failed", 'idle=6 hasFollowerRpc=1', 'end_stalled'],
  ['its disk hangs', 'idle=4 disk=bad', 'resign_stalled'],
  ['its disk is slow, and blocks come', 'disk=bad', 'none'],
  ['its disk hangs, and the quorum needs it', 'idle=99 disk=bad voters=1', 'none'],
  ['its disk hangs, and so does its RPC', 'role=silent disk=bad quiet=5', 'resign'],
  ['its client is silent', 'idle=2 client=bad', 'resign_stalled'],
  ['all clients are silent', 'idle=99 client=bad fitPeers=0', 'none'],
  ['only it has lost DA', 'da=bad aloneWithoutDa=31', 'hand_over_for_da'],
  ['only it cannot submit', 'da=cannot-submit aloneWithoutDa=31', 'hand_over_for_da'],
  ['no member can submit', 'da=cannot-submit unsentAge=999 fitPeers=0', 'none'],
  ['no member can submit, and it makes no block', 'da=cannot-submit fitPeers=0 idle=21', 'end_stalled'],
  ['the same with a spent budget', 'da=bad aloneWithoutDa=31 spent=3', 'none'],
  ['the same, and no block comes', 'da=bad aloneWithoutDa=31 spent=3 remedies=off logIdle=7', 'end_stalled'],
  ['it makes none, and remedies are off', 'idle=21 spent=3 remedies=off', 'end_stalled'],
  ['the same with a bare quorum', 'da=bad aloneWithoutDa=31 voters=1', 'none'],
  ['only a peer with other settings has DA', 'da=bad aloneWithoutDa=31 fitPeers=1 departingPeers=1', 'none'],
  [
    'only that peer has DA, and no block comes',
    'da=bad aloneWithoutDa=31 fitPeers=1 departingPeers=1 logIdle=7',
    'end_stalled',
  ],
  ['all have lost DA', 'idle=999 da=bad fitPeers=0', 'none'],
  ['too many blocks wait for DA', 'idle=999 waitsForDa=1', 'none'],
  ['its KMS hangs', 'idle=100 waitsForKms=1', 'none'],
  ['its KMS hangs for minutes', 'idle=126 waitsForKms=1', 'end_stalled'],
  ["the next leader's KMS hangs too", 'idle=999 waitsForKms=1 hasProduced=0', 'none'],
  ['it hangs in its shutdown', 'role=closed quiet=4', 'resign'],
  ['it hangs there before its first block', 'role=closed quiet=4 hasProduced=0 haltAge=4', 'resign'],
  ['its shutdown has just begun', 'role=closed quiet=9 hasProduced=0 haltAge=3', 'none'],
  ['it follows', 'role=follower', 'forbid'],
])

table('the clock is ahead, or has been', member, action, [
  [
    'it has just jumped',
    `${elected} hasSigned=1 wasHeld=0 hasClockJumped=1 jumpAge=2 refusedAfter=2`,
    'none',
  ],
  [
    'no quorum follows the jump',
    `${elected} hasSigned=1 wasHeld=0 hasClockJumped=1 jumpAge=3 refusedAfter=2`,
    'leave_for_clock',
  ],
  [
    'a follower refuses blocks from the future',
    'role=follower stored=90 behindAge=99 idle=99 clockWait=99',
    'none',
  ],
  ['their time has come', 'role=follower stored=90 behindAge=99 idle=99 isCutOff=0 abstains=0', 'end_behind'],
  [
    'a stale leader could not take them either',
    `${elected} stored=90 hold=level roleAge=99 clockWait=9`,
    'none',
  ],
  ['the peers have not answered a jump yet', `${elected} hasClockJumped=1 jumpAge=15`, 'none'],
  ['they never do', `${elected} hasClockJumped=1 jumpAge=16`, 'leave_for_clock'],
  ['its own clock is behind', `${elected} hold=level roleAge=4 clockWait=30 clock=other`, 'end'],
  ['a member hangs meanwhile', 'role=closed hasProduced=1 quiet=9 clockWait=99', 'resign'],
  ['a former leader wants the lead back', `${elected} hold=none isCalm=1 hasClaimant=1`, 'return_lead'],
  ['that has failed too often', `${elected} hold=none isCalm=1 hasClaimant=1 spent=3`, 'none'],
])

table(
  'a member stands for election, by its clock',
  `${member} role=follower`,
  'decide_candidacy; echo "$absent"',
  [
    ['it has the time of a quorum', 'isCalm=1 clock=same', ''],
    ['its clock has jumped', 'idle=999 hasClockJumped=1', 'clock-ahead'],
    ['it has booted with another time', 'isCalm=1 clock=other', 'clock-differs'],
    ['the same, and nobody else leads', 'idle=40 clock=other', ''],
  ],
)

table(
  'the last leader has failed inside a block',
  `${elected} hold=none hasProduced=1 failedLeaders=1`,
  action,
  [
    ["this one's client is silent too", 'client=bad idle=30 entryIdle=30', 'none'],
    ['it stays so', 'client=bad idle=31 entryIdle=31', 'resign_stalled'],
    ['two have failed', 'client=bad idle=60 entryIdle=60 failedLeaders=2', 'none'],
    ['it was this member', 'client=bad idle=30 entryIdle=30 failedLeaders=0 stalls=1', 'none'],
    ['a lazy chain had rested before that block', 'client=bad idle=60 entryIdle=5', 'none'],
    ["this one's disk hangs", 'disk=bad idle=6', 'none'],
    ['it goes on hanging', 'disk=bad idle=7', 'resign_stalled'],
    ['this one does not finish its block', 'barriers=2 idle=40', 'none'],
    ['it never does', 'barriers=2 idle=41', 'end_stalled'],
    ['this one begins no block, which is another fault', 'idle=21', 'end_stalled'],
  ],
)

const signs = '; setting[da.tx_signer.enabled]=true'

table(
  'a leader does not submit, although its trial of DA passes',
  `${elected} hold=none hasProduced=1 da=has-failed unsentAge=70 aloneWithoutDa=31`,
  action,
  [
    ['it is the first', '', 'hand_over_for_da'],
    ['the last leader did not submit either', 'wasElectedUnsent=1', 'none'],
    ['the same, and its trial fails', 'wasElectedUnsent=1 da=cannot-submit', 'hand_over_for_da'],
    ['its endpoint may refuse its next start', signs, 'none'],
    ['the same, and too many blocks wait for DA', `logIdle=99 idle=99 waitsForDa=1 ${signs}`, 'none'],
    ['the same, and it is slow', `slowAge=60 soundPeers=1 ${signs}`, 'none'],
    ['only its own endpoint takes no connection', `da=cannot-submit ${signs}`, 'hand_over_for_da'],
  ],
)

table('a submission is overdue', 'unsentAge=97 roleAge=999 sendTime=7', 'is_submission_overdue && echo yes', [
  ['DA was quick', '', 'yes'],
  ['DA may be slow', 'unsentAge=96', ''],
  ['DA has been slow', 'sendTime=49', ''],
  ['the leader is new', 'roleAge=96', ''],
  ['it waits for a full blob', '; setting[da.batching_strategy]=size', ''],
  ['it waits for more blocks', '; setting[da.batch_min_items]=100', ''],
])

table('a leader makes too few blocks', `${elected} hold=none hasProduced=1 slowAge=60 soundPeers=1`, action, [
  ['another member could serve', '', 'leave_slow_lead'],
  ['not for a minute yet', 'slowAge=59', 'none'],
  ['the quorum needs it', 'voters=1', 'none'],
  ['every other member has a fault', 'soundPeers=0', 'none'],
  ['its budget is spent', 'spent=3', 'none'],
  ['remedies are off', 'remedies=off', 'none'],
  ['it waits for DA, as any leader would', 'waitsForDa=1', 'none'],
  ['its predecessor was as slow', 'wasElectedSlow=1', 'none'],
  ['the same, and its own disk is slow', 'wasElectedSlow=1 fault=disk', 'leave_slow_lead'],
  ['it has begun to leave, and a block is late', 'isStopping=1 stopsIn=45 idle=9', 'none'],
])

table(
  "a stop of the leader's unit waits",
  `${elected} hold=none hasProduced=1 isStopping=1 stopsIn=45 finalPeers=2`,
  action,
  [
    ['headers are under way', '', 'none'],
    ['headers and data are at one height', 'isDaLevel=1', 'try_pause'],
    ['only the headers rest', 'isDaIdle=1', 'none'],
    ['the same, later', 'isDaIdle=1 stopsIn=29', 'try_pause'],
    ['no rest comes', 'stopsIn=11', 'try_pause'],
    ['the followers still read', 'isDaPaused=1 isPauseReal=1 pausedAge=20', 'none'],
    ['one has read all', 'isDaPaused=1 isPauseReal=1 pausedAge=10 readPeers=1', 'step_down'],
    ['nobody could take over', 'isDaPaused=1 isPauseReal=1 pausedAge=4 voters=1', 'step_down'],
    ['the time is up', 'isDaPaused=1 isPauseReal=1 stopsIn=0', 'step_down'],
    ['it has no DA', 'da=bad', 'step_down'],
    ['its client has stopped first', 'idle=7 client=bad', 'step_down'],
    ['remedies are off', 'isDaLevel=1 remedies=off spent=3', 'try_pause'],
  ],
)

table(
  'the guard tries whether DA is gone',
  `${member} isLive=1 role=follower`,
  'may_wait_for_da && echo yes',
  [
    ['blocks come', '', ''],
    ['no block comes', 'idle=2', 'yes'],
    ['the member is elected', 'role=closed', 'yes'],
    ['it leads, before its first block', 'role=leader', 'yes'],
    ['it has submissions to lose', 'role=leader hasProduced=1 idle=9', ''],
    ['the guard still has to compare with DA', 'idle=9 isCompared=0', ''],
    ["it is a new cluster's first leader", 'role=leader isLive=0 logged=0', ''],
    ['a node that subscribes starts', 'role=closed hasAnswered=0; setting[da.address]=http://da', 'yes'],
    ['a node that polls starts', 'role=closed hasAnswered=0; setting[da.address]=http://poll@da', ''],
  ],
)

const notFinal = 'isLive=1 isCalm=1 lateAge=16 finalIdle=16 included=50 dueHeight=60'
const paused = 'isDaPaused=1 isPauseReal=1 pausedAge=10 readPeers=1'

table(
  "a leader's included height stays",
  `${elected} hold=none hasProduced=1 ${notFinal} finalPeers=2`,
  action,
  [
    ['its headers are confirmed', 'isDaLevel=1', 'pause_da'],
    ['its headers may be under way', '', 'none'],
    ['its data is at another height than its headers', 'isDaIdle=1 successorAge=24', 'none'],
    ['they never meet', 'isDaIdle=1 successorAge=25', 'pause_da'],
    ['it never shows a rest', 'successorAge=49', 'pause_da'],
    ['it has waited long for a successor, and not yet for a rest', 'lateAge=99 successorAge=1', 'none'],
    ['the height only rises late', 'isDaLevel=1 finalIdle=5', 'none'],
    ['it signs its submissions', `isDaLevel=1 ${signs}`, 'pause_da'],
    ['its endpoint may refuse its next start', `isDaLevel=1 unsentAge=37 ${signs}`, 'none'],
    ['its last hand-over was in vain', 'isDaLevel=1 heals=1', 'none'],
    ['no follower has read DA', 'isDaLevel=1 finalPeers=0', 'none'],
    ['the quorum needs it', 'isDaLevel=1 voters=1 finalPeers=1', 'none'],
    ['its followers may still be reading', `${paused} pausedAge=9`, 'none'],
    ['their DA nodes are late', `${paused} pausedAge=40 readPeers=0 finalPeers=0`, 'none'],
    ['they include blocks, and have not read all', `${paused} pausedAge=40 readPeers=0`, 'none'],
    ['they never read all', `${paused} pausedAge=79 readPeers=0`, 'resume_da'],
    ['its blocks stop during the pause', `${paused} lateAge=0 idle=12`, 'resume_da'],
    ['its height rises during the pause', `${paused} included=60`, 'resume_da'],
    ['its node has missed one question', `${paused} lateAge=0`, 'hand_over_for_finality'],
    ['its host cannot pause', `${paused} isPauseReal=0 readPeers=0`, 'hand_over_for_finality'],
    ['a lost leader explains it, although its budget is spent', 'isDaLevel=1 spent=3', 'pause_da'],
    ['that explains only one try', 'isDaLevel=1 spent=3 explained=1', 'none'],
    ['a guard gave it the lead, and its budget is spent', 'isDaLevel=1 spent=3 wasElectedUnread=0', 'none'],
    ['remedies are off', 'isDaLevel=1 remedies=off', 'none'],
    ['they have read', `${paused} isTurn=0`, 'hand_over_for_finality'],
    ['one of them may restart in its turn', `${paused} finalPeers=1 isTurn=0`, 'none'],
    ['the same in its own turn', `${paused} finalPeers=1`, 'hand_over_for_finality'],
    ['a follower has gone meanwhile', `${paused} voters=1 finalPeers=1`, 'none'],
    [
      'its turn does not come',
      'isDaPaused=1 isPauseReal=1 readPeers=1 pausedAge=79 finalPeers=1 isTurn=0',
      'resume_da',
    ],
  ],
)

const missed = 'cause=unread causeAge=17'

table("a follower's included height stays", `${member} role=follower ${notFinal}`, action, [
  ['DA is not searched yet', '', 'none'],
  ['DA lacks the block', 'cause=missing causeAge=99', 'none'],
  ['a header is repeated', 'cause=repeated', 'republish'],
  ['the same with a bare quorum', 'cause=repeated voters=1', 'republish'],
  ['another guard comes first', 'cause=repeated rank=1 causeAge=6', 'none'],
  ['that was a block of DA ago', 'cause=repeated rank=1 causeAge=7', 'republish'],
  ['a new leader has just submitted the data', 'cause=repeated isNewTerm=1 lateAge=1', 'republish'],
  ['the same, and the header is there once', 'cause=unread causeAge=17 isNewTerm=1 lateAge=14', 'none'],
  [
    'DA is late, so it would not see those copies yet',
    'cause=repeated rank=1 causeAge=21 readLag=15',
    'none',
  ],
  ['the new copies may still be read', 'cause=repeated publications=1 republishAge=60', 'none'],
  ['they have met those of another guard', 'cause=repeated publications=1 republishAge=61', 'republish'],
  ['two publications have not helped', 'cause=repeated causeAge=999 publications=2', 'none'],
  ['its DA node has just got the block', 'cause=unread causeAge=16', 'none'],
  ['it has missed the block', missed, 'end_unread'],
  ['it has, and its endpoint may refuse its next start', `${missed} unsentAge=37 ${signs}`, 'none'],
  ['it is still walking through DA', `${missed} finalIdle=600 walkTime=600`, 'none'],
  ['it must have reached the block', `${missed} finalIdle=601 walkTime=600`, 'end_unread'],
  ['its budget is spent, and there was an election', `${missed} spent=3 explained=1`, 'end_unread'],
  ['its budget is spent', `${missed} spent=3 explained=2`, 'none'],
  ['its budget is spent, and a header is repeated', 'cause=repeated spent=3 explained=2', 'none'],
  ['remedies are off', `${missed} remedies=off`, 'none'],
  ['it has, and the quorum needs it', `${missed} voters=1`, 'none'],
  ["it has, and it is another guard's turn", `${missed} isTurn=0`, 'none'],
])

const stuck = 'isLive=1 stored=50 idle=16 behindAge=6'

table('a follower', `${member} role=follower`, action, [
  ['it takes blocks', 'isLive=1 isCalm=1', 'none'],
  ['it has led behind the filter of one term', 'hold=level', 'forbid'],
  ['its store rests', stuck, 'end_behind'],
  ['its store rests, and the quorum needs its vote', `${stuck} voters=1`, 'none'],
  ['its store rests, and no block comes anyway', `${stuck} voters=1 logIdle=7`, 'end_behind'],
  ["its store rests, and it is another guard's turn", `${stuck} isTurn=0`, 'none'],
  ['its store rests, and its budget is spent', `${stuck} spent=3 explained=2`, 'none'],
  ['the same, and no block comes', `${stuck} spent=3 explained=2 logIdle=7`, 'end_behind'],
  ['its store rests, because its client is silent', `${stuck} client=bad`, 'none'],
  ['it has started without a leader', 'logIdle=9 listens=0', 'apply_log'],
  ['it could win an election meanwhile', 'logIdle=9 abstains=0', 'none'],
  ['it lacks blocks, and does not listen yet', 'logIdle=9 stored=50 offered=50 listens=0', 'none'],
  ['it lacks blocks', 'logIdle=9 stored=50 offered=50', 'apply_log'],
  ['it has not taken the last step', 'logIdle=9 stored=50 offered=70', 'none'],
  ['it lacks only a block that may never be committed', 'logIdle=9 stored=99 offered=99', 'none'],
  ['its snapshot is above its store', 'logIdle=9 stored=50 snapshotted=60', 'none'],
  ['it is cut off, and takes blocks', 'isCutOff=1 isCatchingUp=1 stored=50 offered=70', 'none'],
  ['it is cut off, and has them', 'isCutOff=1 isCatchingUp=1 stored=99 offered=99', 'reconnect'],
  ['it is frozen', 'role=silent quiet=21 voters=1', 'resign'],
  ['only its RPC hangs', 'role=silent quiet=21 votes=1', 'resign'],
  ['only its RPC hangs, and the quorum needs its vote', 'role=silent quiet=21 votes=1 voters=1', 'none'],
])

table('a member starts', `${started} votes=1 hasVoted=1`, action, [
  ['it waits for DA', 'votes=0 hasVoted=0 age=200', 'none'],
  ['it never opens its Raft port', 'votes=0 hasVoted=0 age=901', 'end'],
  ['it freezes', 'votes=0 votesAge=21', 'resign'],
  ['its Raft is at its snapshot', 'isCutOff=1 hasP2p=1', 'prime'],
  ['it has not dialled its peers', 'isCutOff=1 isPrimed=1', 'none'],
  ['it has dialled them', 'isCutOff=1 isPrimed=1 hasP2p=1', 'reconnect'],
  ['its log does not tell', 'isCutOff=1 isPrimed=1 votesAge=4', 'reconnect'],
  ['it was restarted to take its own log', 'isCutOff=1 isPrimed=1 hasP2p=1 isCatchingUp=1', 'wake'],
  ['a leader may still call', '', 'none'],
  ['a quorum runs without a leader', 'votesAge=2', 'wake'],
  ['it has just been elected', 'votesAge=2 hadLeader=1', 'none'],
  ['only it can win', 'votesAge=2 isPrimed=1 failures=1 voters=1 shorterPeers=1', 'none'],
  [
    'only it can win, and its last start was in vain',
    'votesAge=2 isPrimed=1 failures=2 voters=1 shorterPeers=1',
    'wake',
  ],
  [
    'only it can win, and it was alone for long',
    'votesAge=99 quorumAge=1 isPrimed=1 failures=1 voters=1 shorterPeers=1',
    'none',
  ],
  [
    'only it can win, and it has not',
    'votesAge=99 quorumAge=12 isPrimed=1 failures=1 voters=1 shorterPeers=1',
    'wake',
  ],
  ['it is alone', 'votesAge=999 voters=0', 'none'],
  ['it is alone, and behind its log', 'voters=0 isBehind=1 votesAge=6', 'wake'],
  ['it does not follow its leader', 'ledAge=41', 'end_stalled'],
  ['the same while DA hangs', 'ledAge=41 da=bad', 'none'],
  ['its cluster has had no election', 'logged=0 term=1', 'stand_first'],
  ['its cluster has had one', 'logged=0 term=2 votesAge=9', 'none'],
])

table(
  'what keeps a member out of elections',
  `${member} role=follower offered=100 age=99`,
  'decide_candidacy; echo "$absent"',
  [
    ['it has every block', '', ''],
    ['it lacks the last one', 'stored=99', ''],
    ['it lacks committed ones', 'stored=90', 'behind'],
    ['it has lacked them for long', 'stored=90 idle=15', ''],
    ['its log is not applied', 'offered=0', 'behind'],
    ['it waits for its peers', 'listens=0', 'starts'],
    ['its RPC is not open yet', 'hasAnswered=0', 'starts'],
    ['the same, and only it can win', 'hasAnswered=0 isPrimed=1 failures=1 voters=1 shorterPeers=1', ''],
    ['the same in a new cluster', 'hasAnswered=0 logged=0', ''],
    ['it was restored', 'highest=101 idle=9999', 'gone-back'],
    ['DA is not read', 'isCompared=0 idle=9999', 'da-unread'],
    ['the same, and its lazy chain only seems to rest', 'isCompared=0 isCalm=1', 'da-unread'],
    ['its state is in doubt', 'isStateInDoubt=1 isCalm=1', 'state-in-doubt'],
    ['its disk hangs', 'disk=bad', 'cannot-work'],
    ['nobody else has been elected meanwhile', 'disk=bad idle=40', ''],
    ['its last process has stalled', 'stalls=1 age=5', 'has-failed'],
    ['it is behind the filter of one term', 'role=closed hold=level isCalm=1', 'held'],
  ],
)

table(
  'a member has no new block',
  `${member} role=follower isLive=1 idle=31 logIdle=31 comparedAge=31`,
  'hears_leader && echo hears; has_comparison_lapsed && echo lapsed; should_compare && echo compares',
  [
    ['as in any failover', 'comparedAge=30', ''],
    ['for half a minute', '', 'compares'],
    ['for a minute, and DA has not answered', 'comparedAge=61', 'lapsed\ncompares'],
    ['DA has shown a higher block', 'comparedAge=61 onDa=101', 'lapsed'],
    ['its cluster has made none yet', 'comparedAge=999 logged=0 logIdle=0', ''],
    ['its log cannot be read', 'comparedAge=61 logged=0 isLogRead=0', 'lapsed'],
    ['its lazy chain rests', 'comparedAge=16 isCalm=1 voters=1', 'hears'],
    ['its lazy chain rests, and no peer answers', 'isCalm=1 voters=0', 'compares'],
    ['those peers are back too late', 'isCalm=1 isCompared=0', 'compares'],
  ],
)

// A peer is `IS_FIT LAST_INDEX TERM NAME IS_SOUND`.
table(
  'who follows the leader of term 7',
  'isFit=0 index=0',
  `choose_successor 7 "$(tr , '\\n' <<< "$all")" "$isFit" "$index"; echo "$successor"`,
  [
    ['equal logs', "all='0 50 7 a,1 50 7 b'", 'b'],
    ['one has read DA', "all='1 50 7 a,2 50 7 b'", 'b'],
    ['one has read all', "all='2 50 7 a,3 50 7 b'", 'b'],
    ['only the longer log can win', "all='0 51 7 a,1 50 7 b'", 'a'],
    ['of five a shorter log can', "quorum=3 all='0 51 7 a,1 50 7 b,0 50 7 c,0 49 7 d'", 'b'],
    ['the one that has read most has a fault', "all='3 50 7 a 0,1 50 7 b 1'", 'b'],
    ['both have a fault', "all='1 50 7 a 0,3 50 7 b 0'", 'b'],
    ['only one with a fault can win', "all='1 51 7 a 0,3 50 7 b 1'", 'a'],
    ['the leader still sends the last entry', "index=100 all='1 51 7 a 0,3 50 7 b 1'", 'b'],
    ['only one with a fault has read what a hand-over needs', "isFit=3 all='3 50 7 a 0,1 50 7 b 1'", 'a'],
    ['nobody has read it', "isFit=3 all='2 50 7 a 1,1 50 7 b 1'", ''],
    ['the better one has other settings', "all='3 50 7 a 1 1,1 50 7 b 0 0'", 'b'],
    ['only that one has read what a hand-over needs', "isFit=3 all='3 50 7 a 1 1,2 50 7 b 1 0'", ''],
    ['only that one is fit, and the leader can stay', "isFit=1 all='3 50 7 a 1 1,0 50 7 b 0 0'", ''],
    ['only that one is fit, and the leader is gone', "all='0 50 7 a 0 0,1 50 7 b 1 1'", 'b'],
    ['only that one can win, and the leader is gone', "all='1 51 7 a 1 1,3 50 7 b 1 0'", 'a'],
    ['the leader is the one that differs', "isFit=3 all='2 50 7 a 1 1,3 50 7 b 1 1'", 'b'],
    ['the leader breaks a tie', "quorum=3 all='3 50 7 a 1 1,3 50 7 b 1 1,1 50 7 c 1 0'", 'c'],
    ['no quorum', "all='1 50 7 a'", ''],
    ['an election has begun', "all='1 50 7 a,1 50 8 b'", ''],
  ],
)

table(
  'the peers that count as fit, departing, sound, and as having read all of DA',
  'logIdle=9 lastEntry= peers=(a b)',
  `volatile=$(mktemp -d); tr , '\\n' <<< "$all" > "$volatile/peers"; every() { :; }; observe_peers; rm -r "$volatile"
  echo $fitPeers $departingPeers $soundPeers $readPeers`,
  [
    ['all agree', "all='3 50 7 a 1 0,3 50 7 b 1 0'", '2 0 2 2'],
    ['one has other settings', "all='3 50 7 a 1 1,1 50 7 b 0 0'", '2 1 0 0'],
    ['this member has other settings', "all='3 50 7 a 1 1,3 50 7 b 1 1'", '2 0 2 2'],
    ['none answers', 'all=', '0 0 0 0'],
  ],
)

table(
  'where a store of 100 blocks starts',
  'executed=0 hasRebooted=0 synced=95 logged=100',
  'choose_target 100; echo "$target"',
  [
    ['a leader has stored what it executed', 'executed=100', '100'],
    ['a leader has executed one more', 'executed=101', '99'],
    ['after a power cut', 'hasRebooted=1', '95'],
    ['everything was synced', 'hasRebooted=1 synced=100', '100'],
    ['the application may be blocks ahead', 'hasRebooted=1 synced=100 logged=102', '99'],
  ],
)

test.each([
  ['names the height', 'current height 100 is already less', '0'],
  ['has other words', 'unknown command rollback', '2'],
])('after a power cut the node %s', (_, said, code) => {
  const facts = `hasRebooted=1 synced=100 logged=100 kept=/nowhere volatile=/nowhere; node_rollback() { said='${said}'; }`
  expect(run(facts, 'roll_back_if_in_doubt; echo $?')).toBe(code)
})

test.each([
  ['no earlier rollback', '', '100'],
  ['an earlier one from a lower height', '98', '100'],
  ['an earlier one from a higher height', '104', '104'],
])('a rollback notes the highest block that the store has had: %s', (_, earlier, noted) => {
  const facts = `hasRebooted=1 synced=95 logged=100 snapshotted=1 kept=$(mktemp -d); volatile=$kept
    node_rollback() { said='current height 100 is already less'; }; checkpoint() { :; }; tell() { :; }
    [ -z '${earlier}' ] || write_durably "$kept/rolled-back-from" '${earlier}'`
  const read = 'number_in "$kept/rolled-back-from"; echo "$number"; rm -r "$kept"'
  expect(run(facts, `roll_back_if_in_doubt; ${read}`)).toBe(noted)
})

// An entry is `TYPE TERM`, the last one first: 0 is a block, 1 a leader's first entry, and 4 a barrier.
test.each([
  ['was killed between two blocks', '4 09,1 09,0 08,4 08,4 08', '0'],
  ['waited for its client', '4 09,1 09,4 08,0 08,4 08,4 08', '1'],
  ['was held by its guard', '1 09,4 08,1 08,0 07', '0'],
  ['failed in its first block, as the one before it had later', '1 09,4 08,4 08,1 08,4 07,4 07,0 07', '2'],
])('the Raft log shows that the last leader %s', (_, entries, count) => {
  expect(run('', `tr , '\\n' <<< '${entries}' | sed 's/^/1 /' | count_unfinished 09`)).toBe(count)
})

// shellcheck finds any other misspelt name (script/shellcheck).
test('each fact that is set by its name is declared', () => {
  const named = [...guard.matchAll(/(?:^|[\s;])(?:lasts|exists) (\w+) /g)].map(([, name]) => name)
  expect(named.length).toBeGreaterThan(10)
  expect(named.filter((name) => !shellFile('guard-facts.sh').includes(`  ${name}=`))).toEqual([])
})
