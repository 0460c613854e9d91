# shellcheck shell=bash
# Every fact from which the guard decides, with its value at the start of a process. Times are in seconds.

initial_facts() {
  # The member's RPC
  role=closed       # leader, follower, closed or silent
  roleAge=0         # for how long it has led
  hasAnswered=0     # RPC has answered at least once
  quiet=0           # for how long RPC has not answered
  age=0             # of the process
  isHalting=0       # it has logged the beginning of its shutdown
  haltAge=0         # since then

  # Its Raft port
  votes=0           # the port answers
  hasVoted=0        # it has answered at least once
  votesAge=0        # for how long it has answered, or has not
  hadLeader=0       # the member has had a leader
  ledAge=0          # since then
  term=0
  hasStood=0        # the guard has begun a new cluster's first election
  isPrimed=0        # Raft's state machine is at the checkpoint
  hasP2p=0          # the node has dialled its P2P peers

  # The last block of...
  stored=0          # the store
  logged=0          # the Raft log
  committed=0       # the part of that log which is certainly committed
  snapshotted=0     # Raft's snapshot
  offered=0         # what the guard has had the node apply
  highest=0         # the chain, as far as this host has ever known
  isLogRead=0       # the Raft log could be read
  isCompared=0      # DA, a running chain or the operator has confirmed `highest`, and that has not lapsed
  comparedAge=0     # since then
  isDaRead=0        # the guard has compared with DA since the chain last ran
  onDa=0            # a block above the Raft log that DA has

  # Progress
  idle=0            # since a new block in the store
  logIdle=0         # since a new block in the log
  entryIdle=0       # since any new entry
  behindAge=0       # for how long the store has lacked committed blocks
  isLive=0          # it has stored a block that was made in its lifetime
  isCalm=0          # it does so now
  calmAge=0         # for how long
  listens=0         # it takes blocks from Raft
  slowAge=0         # for how long blocks have come at less than two thirds of their usual pace
  wasElectedSlow=0  # they did so before it led, and have done so since
  isLogged=0        # its journal has lines of level info

  # The term in which it leads
  isOwnTerm=0       # the log's last entry is of that term
  barriers=0        # in that term
  hasSigned=0       # that term has a block
  runsAsLeader=0    # the leader's part of the node has started
  hasProduced=0     # it has stored a block as the leader
  failedLeaders=0   # those before it that began a block and never finished it, since the chain last ran well

  # What it needs
  disk=unknown      # ok, bad, unknown or slow
  client=unknown    # ok, bad or unknown, of its execution client
  da=unknown        # the same of its DA node, or cannot-submit: it fails a trial; or has-failed: it passes, and the node has not submitted
  fault=''          # what would keep it from serving as the leader, although it follows: da, disk or pace
  unsentAge=0       # for how long no waiting block has reached DA
  sendTime=0        # how long blocks have lately waited until they did
  wasElectedUnsent=0 # none did under the last leader, and none has since
  aloneWithoutDa=0  # for how long only this member has been without DA
  waitsForDa=0      # the node pauses, because too many blocks are not on DA
  waitsForKms=0     # it waits for a signature
  hasFollowerRpc=0  # it leads, and still serves a follower's RPC

  # Finality
  included=0        # the DA-included height
  lateAge=0         # for how long a submitted block has not been included
  finalIdle=0       # since the included height rose
  hasReadDa=0       # it includes the submitted blocks in time
  submittedBoth=0   # the last block whose header and data count as submitted
  headersAge=0      # since it has learnt of a submission of headers
  readLag=0         # the time that it needs to include a submitted block
  hasReadAll=0      # it has read all that the leader has submitted
  wasElectedUnread=1 # it had not when it was elected, so no guard gave it the lead
  isNewTerm=0       # a leader was elected since the included height last rested
  cause=unknown     # why it does not, by DA: repeated, unread, missing or unknown
  causeAge=0        # for how long DA has shown that
  walkTime=0        # the time that its node may need to reach that block on DA
  publications=0    # how often this guard has published that block again
  republishAge=999  # since it last tried
  heals=0           # tries to heal at this included height
  isDaIdle=0        # no submission of headers is under way
  isDaLevel=0       # the same, and headers and data are submitted up to the same block
  dueHeight=0       # the submitted block for which it waits
  successorAge=0    # for how long it has been stuck beside a healthy successor
  isDaPaused=0      # the guard keeps this leader from submitting
  pausedAge=0       # since then
  isPauseReal=0     # the host has refused a connection of the node's user to DA

  # Remedies while blocks came
  spent=0           # those of the last hour that no fault explains
  explained=0       # those that the election of this term explains

  # The clock of its host
  clock=unknown     # same, other or unknown: whether a quorum has its time
  hasClockJumped=0  # ahead, and no quorum has the new time
  jumpAge=0         # since then
  refusedAfter=0    # how long after the jump the peers still had another time
  loggedTime=0      # of the last block in the Raft log
  clockWait=0       # until that time
  claimsLead=0      # it has lost the lead with transactions in its queue, and can take it back
  hasClaimant=0     # a peer is in that state

  # Its peers
  agreed=''         # a digest of this member's settings in which they must agree; '' while it is unknown
  voters=0          # those that vote
  fitPeers=0        # those of them that could lead
  departingPeers=0  # those of these whose settings are not the chain's; the next three leave them out
  soundPeers=0      # fit ones without a fault
  finalPeers=0      # fit ones that have read DA
  readPeers=0       # those of these that have read all of it
  shorterPeers=0    # fit ones whose logs are shorter than its own
  quorumAge=0       # for how long it has been connected with a quorum
  isTurn=0          # this guard may take its member away now

  # From the guard's files
  wasHeld=0         # this process began behind the filter
  isBehind=0        # its store began behind its log
  isCatchingUp=0    # it was restarted to take its own log
  isStateInDoubt=0  # its application's state could not be checked
  isProving=0       # evha tries the filter on this build
  hasSuccessor=0    # evha has named the next leader
  isStopping=0      # a stop of its unit waits for the guard, or it leaves the lead as too slow
  stopsIn=0         # the time that is left to prepare it
  stalls=0          # restarts that did not help
  failures=0        # starts that stored no block, with this one
}
