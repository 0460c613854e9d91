// What a DA node that answers today will not do tomorrow: its token ends, its funds run out, its chain stands.
import { type Advice, advice } from '../../base/advice.ts'
import { dayMs, duration, hourMs, time } from '../../base/time-words.ts'
import { feeMin, headerFeesADay, type SubmitPace } from '../../evnode/celestia.ts'
import { daTarget, hasNoConsensus, wordsOf } from '../../evnode/da.ts'
import { hostPort } from '../../runbook/address.ts'
import { blocks, type Finding, notes, warns } from '../../step-kit/finding.ts'
import type { DaAnswers } from './answers.ts'

export const cannotSubmit = 'as leader it would make blocks that never reach DA'

/** Without user, password and path, because hosted DA nodes have a key there. */
export function daHostPort({ daAddress }: { readonly daAddress: string }): string {
  const { host, port } = daTarget(daAddress)
  return hostPort(host, port)
}

/** evha warns this long before a token, a certificate or the funds end. */
const warnsMs = 7 * dayMs

export const daysInWords = (ms: number): string =>
  ms < 2 * dayMs ? duration(ms) : `${Math.floor(ms / dayMs)} days`

/** `change` ends the cure. */
export function tokenFindings({ spec, route, token, atMs }: DaAnswers, change: Advice): Finding[] {
  const endsMs = token?.endsMs ?? null
  if (endsMs === null || endsMs - atMs > warnsMs) return []
  const leftMs = endsMs - atMs
  const own = `its token for DA on ${daHostPort(route)}`
  const cure = advice`make a new one on that DA node with \`celestia light auth write\`, write it into a file on ${spec.name}, and ${change}`
  const seen = `the token's ExpiresAt is ${new Date(endsMs).toISOString()}`
  const why = 'DA does not check an open connection again, so the node fails at its next start or election'
  if (leftMs <= 0)
    return [
      blocks('da-token-expired', spec.name, {
        what: `${own} expired ${daysInWords(-leftMs)} ago`,
        why,
        cure,
        evidence: seen,
      }),
    ]
  return [
    (leftMs < hourMs ? blocks : warns)('da-token-expires', spec.name, {
      what: `${own} expires in ${daysInWords(leftMs)}`,
      why,
      cure,
      evidence: seen,
    }),
  ]
}

export function certificateFindings({ spec, route, atMs, certificateEndsMs: endsMs }: DaAnswers): Finding[] {
  if (endsMs === undefined || endsMs - atMs > warnsMs) return []
  const own = `the certificate of DA on ${daHostPort(route)}`
  const cure = 'renew it on that DA node, or on the proxy in front of it'
  const seen = `a handshake from that host: it is valid until ${time(new Date(endsMs).toISOString())}`
  return [
    endsMs <= atMs
      ? blocks('da-unreachable', spec.name, {
          what: `${own} expired ${daysInWords(atMs - endsMs)} ago`,
          why: cannotSubmit,
          cure,
          evidence: seen,
        })
      : warns('da-certificate-expires', spec.name, {
          what: `${own} expires in ${daysInWords(endsMs - atMs)}`,
          why: 'after that no block reaches DA',
          cure,
          evidence: seen,
        }),
  ]
}

/** How long the poorest account would last if this node led; null until the chain's spending is measured. */
export const fundsLastMs = (answers: DaAnswers): number | null =>
  answers.spendsADay === undefined ? null : fundsLastMaxMs(answers)

/** No chain spends less than its headers cost at the lowest price. */
const costADay = (pays: SubmitPace, spendsADay = 0) => Math.max(headerFeesADay(pays), spendsADay)

/** The same, or without a measurement the longest time that is possible. */
export function fundsLastMaxMs({ funds, pays, spendsADay }: DaAnswers): number | null {
  const balances = funds.flatMap(({ balance }) => (balance.kind === 'ok' ? [balance.value] : []))
  if (pays === null || balances.length === 0) return null
  // The node takes its accounts in turn.
  return (Math.min(...balances) * funds.length * dayMs) / costADay(pays, spendsADay)
}

export function fundFindings(answers: DaAnswers): Finding[] {
  const { spec, route, funds, pays, isGranted, spendsADay } = answers
  if (isGranted) return []
  const named = (account: string) =>
    `${account === '' ? 'the account' : account} of DA on ${daHostPort(route)}`
  const send = (account: string) =>
    `send funds to ${account === '' && answers.ownAccount.kind === 'ok' ? answers.ownAccount.value : account || 'that account'}`
  const balances = funds.flatMap(({ account, balance }) =>
    balance.kind === 'ok' ? [{ account, utia: balance.value }] : [],
  )
  const empty = balances.filter(({ utia }) => utia < feeMin)
  if (empty.length > 0)
    return empty.map(({ account, utia }) =>
      blocks('da-no-funds', spec.name, {
        what: `${named(account)} has no funds for a submission`,
        why: cannotSubmit,
        cure: send(account),
        evidence: `state.Balance, called from that host: ${utia} utia; the smallest blob costs ${feeMin}`,
      }),
    )
  const [lastMs, [poorest]] = [fundsLastMaxMs(answers), balances.toSorted((a, b) => a.utia - b.utia)]
  if (lastMs === null || pays === null || poorest === undefined || lastMs > warnsMs) return []
  return [
    (lastMs < hourMs ? blocks : warns)('da-funds-low', spec.name, {
      what: `${named(poorest.account)} has funds for ${spendsADay === undefined ? 'at most' : 'about'} ${daysInWords(lastMs)}`,
      why: 'after that no block reaches DA while this node leads',
      cure: send(poorest.account),
      evidence: `state.Balance, called from that host: ${poorest.utia} utia; a day costs ${Math.round(costADay(pays, spendsADay))}${spendsADay === undefined ? ' for the headers alone, at the lowest gas price' : ''}`,
    }),
  ]
}

/** Celestia makes a block every few seconds, and the rest allows for this workstation's clock. */
const frozenMs = 120_000

/** A bridge without its consensus node answers, and both of its heads stay the same. */
export function frozenFindings({ spec, route, tip, funds, atMs }: DaAnswers): Finding[] {
  const ageMs = tip.kind === 'ok' && tip.value.timeMs !== null ? atMs - tip.value.timeMs : 0
  const refusal = funds.map(({ balance }) => balance).find(hasNoConsensus)
  if (ageMs < frozenMs && refusal === undefined) return []
  return [
    blocks('da-frozen', spec.name, {
      what: `DA on ${daHostPort(route)} ${refusal === undefined ? `has had no new block for ${daysInWords(ageMs)}` : 'does not reach its consensus node'}`,
      why: cannotSubmit,
      cure: 'check that the consensus node at its --core.ip runs and is synced, then restart that DA node',
      evidence:
        refusal === undefined || refusal.kind === 'ok'
          ? 'header.time of header.LocalHead, called from that host'
          : `state.Balance, called from that host: ${wordsOf(refusal)}`,
    }),
  ]
}

/** No question shows the other keys of a DA node without a fee. */
export function keyFindings({ spec, route, ownAccount }: DaAnswers): Finding[] {
  if (ownAccount.kind !== 'ok') return []
  const others = route.daSigningAddresses.filter((account) => account !== ownAccount.value)
  if (others.length === 0) return []
  return [
    (others.length === route.daSigningAddresses.length ? warns : notes)('da-signer-unknown', spec.name, {
      what: `DA on ${daHostPort(route)} may have no key for the signing address ${others.join(', ')}`,
      why: 'a DA node submits only with the accounts in its own keyring',
      cure: `look for it in \`cel-key list\` on that DA node; if it is missing, write ${ownAccount.value} into the runbook: da.signingAddresses of ${spec.name}`,
      evidence: `state.AccountAddress, called from that host: ${ownAccount.value}`,
    }),
  ]
}

/** The network of `first` counts, because the chain's blocks go there. Without one, that of the first node that tells. */
export function networkFindings(all: readonly DaAnswers[], first?: string): Finding[] {
  const told = all.flatMap(({ spec, route, tip }) =>
    tip.kind === 'ok' && tip.value.network !== ''
      ? [{ name: spec.name, route, network: tip.value.network }]
      : [],
  )
  const usual =
    told.find(
      ({ network }) =>
        2 * told.filter((one) => one.network === network).length > told.length && first === undefined,
    ) ??
    told.find(({ name }) => name === first) ??
    told[0]
  return told
    .filter(({ network }) => network !== usual?.network)
    .map(({ name, route, network }) =>
      blocks('da-other-network', name, {
        what: `its DA node on ${daHostPort(route)} is on the network ${network}, and that of ${usual?.name} on ${usual?.network}`,
        why: 'as leader it would send the blocks to a network that no full node reads',
        cure: `start that DA node with --p2p.network for ${usual?.network}, or name another one in the runbook under \`da\` of ${name}`,
        evidence: 'header.chain_id of header.LocalHead, called from each host',
      }),
    )
}
