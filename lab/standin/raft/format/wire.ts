/**
 * Raft's requests and answers as the Raft library sends them: a byte for the type, then a map with its keys in the order
 * of the alphabet. The guard's filter matches these bytes (decision 0013).
 */

import type { Voter } from '../membership.ts'
import type { RaftReply, RaftRequest, SnapshotRequest, VoteRequest } from '../messages.ts'
import { decodeBlockState, encodeBlockState } from './block-state.ts'
import { decodeEntry, decodeVoters, encodeEntry, encodeVoters } from './log-entry.ts'
import { type Fields, type Packable, Packed, pack, type Unpacker } from './msgpack.ts'

const types = { append: 0, vote: 1, snapshot: 2, timeoutNow: 3, preVote: 4 } as const
const protocolVersion = 3

type Body = Readonly<Record<string, Packable>>

/** Every message names its sender. */
function message({ id, address }: Voter, body: Body): Buffer {
  const fields = Object.entries({ Addr: address, ID: id, ProtocolVersion: protocolVersion, ...body })
  return pack(Object.fromEntries(fields.sort(([a], [b]) => (a < b ? -1 : 1))))
}

export function encodeRequest(request: RaftRequest): Buffer {
  const { from } = request
  const framed = (type: number, body: Body, ...more: Buffer[]) =>
    Buffer.concat([Buffer.of(type), message(from, body), ...more])
  switch (request.type) {
    case 'append':
      return framed(types.append, {
        Entries:
          request.entries.length === 0 ? null : request.entries.map((one) => new Packed(encodeEntry(one))),
        Leader: from.address,
        LeaderCommitIndex: request.commit,
        PrevLogEntry: request.prevIndex,
        PrevLogTerm: request.prevTerm,
        Term: request.term,
      })
    case 'vote': {
      const log = { LastLogIndex: request.lastIndex, LastLogTerm: request.lastTerm, Term: request.term }
      if (request.pre) return framed(types.preVote, log)
      return framed(types.vote, { ...log, Candidate: from.address, LeadershipTransfer: request.transfer })
    }
    case 'snapshot': {
      const { index, term, voters, state } = request.snapshot
      const bytes = state === null ? Buffer.alloc(0) : encodeBlockState(state)
      const body = {
        Configuration: encodeVoters(voters),
        // The members of a cluster never change after its first entry.
        ConfigurationIndex: 1,
        LastLogIndex: index,
        LastLogTerm: term,
        Leader: from.address,
        Peers: pack(voters.map(({ address }) => address)),
        Size: bytes.length,
        SnapshotVersion: 1,
        Term: request.term,
      }
      return framed(types.snapshot, body, bytes)
    }
    case 'timeoutNow':
      return framed(types.timeoutNow, {})
  }
}

/** Throws Incomplete, or Error for bytes that are no request. */
export function readRequest(bytes: Unpacker): RaftRequest {
  const type = bytes.byte()
  if (type > types.preVote) throw new Error(`unknown rpc type ${type}`)
  const fields = bytes.fields()
  const from = { id: fields.text('ID'), address: fields.text('Addr') || fields.text('Leader') }
  if (type === types.timeoutNow) return { type: 'timeoutNow', from }
  if (type === types.snapshot) return snapshotIn(fields, from, bytes.raw(fields.number('Size')))
  if (type !== types.append) return voteIn(fields, from, type === types.preVote)
  return {
    type: 'append',
    from,
    term: fields.number('Term'),
    prevIndex: fields.number('PrevLogEntry'),
    prevTerm: fields.number('PrevLogTerm'),
    entries: fields.maps('Entries').map(decodeEntry),
    commit: fields.number('LeaderCommitIndex'),
  }
}

const voteIn = (fields: Fields, from: Voter, pre: boolean): VoteRequest => ({
  type: 'vote',
  from,
  pre,
  term: fields.number('Term'),
  lastIndex: fields.number('LastLogIndex'),
  lastTerm: fields.number('LastLogTerm'),
  transfer: fields.flag('LeadershipTransfer'),
})

const snapshotIn = (fields: Fields, from: Voter, state: Buffer): SnapshotRequest => ({
  type: 'snapshot',
  from,
  term: fields.number('Term'),
  snapshot: {
    index: fields.number('LastLogIndex'),
    term: fields.number('LastLogTerm'),
    voters: decodeVoters(fields.bytes('Configuration')),
    state: state.length === 0 ? null : decodeBlockState(state),
  },
})

/** An answer begins with an error's text, here always empty. */
export function encodeReply(self: Voter, to: RaftRequest, reply: RaftReply): Buffer {
  return Buffer.concat([pack(''), message(self, replyBody(to, reply))])
}

function replyBody(to: RaftRequest, { term, ok, lastIndex }: RaftReply): Body {
  switch (to.type) {
    case 'append':
      return { LastLog: lastIndex, NoRetryBackoff: !ok && to.term >= term, Success: ok, Term: term }
    case 'vote':
      return { Granted: ok, Term: term, ...(to.pre ? {} : { Peers: null }) }
    case 'snapshot':
      return { Success: ok, Term: term }
    case 'timeoutNow':
      return {}
  }
}

/** Throws Incomplete, or the other side's error. */
export function readReply(bytes: Unpacker): RaftReply {
  const error = String(bytes.value() ?? '')
  const fields = bytes.fields()
  if (error !== '') throw new Error(error)
  return {
    term: fields.number('Term'),
    ok: fields.flag('Success') || fields.flag('Granted'),
    lastIndex: fields.number('LastLog'),
  }
}
