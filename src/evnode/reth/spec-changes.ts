// When ev-reth applies a change of its chain spec, key by key (node.md: ev-reth).

import { changedKeys, type Settings } from '../client-rules.ts'

/** From when blocks are computed in another way. */
export type Effect =
  | { readonly kind: 'time'; readonly seconds: number }
  | { readonly kind: 'height'; readonly height: number }
  /** As soon as the client has restarted; older blocks stay valid. */
  | { readonly kind: 'restart' }
  /** The rule that the key belongs to is off, or stays as it is. */
  | { readonly kind: 'never' }
  /** The tested ev-reth ignores the key. Another version may apply it at any time. */
  | { readonly kind: 'unknown' }

export interface SpecChange {
  readonly key: string
  readonly effect: Effect
  /** Why it applies earlier than the operator may expect; '' otherwise. */
  readonly because: string
}

/** Evolve's rules: the key of the first block of each, which is 0 when absent, and the keys that each switch it on. */
const evolveRules = [
  ['baseFeeRedirectActivationHeight', 'baseFeeSink'],
  ['mintPrecompileActivationHeight', 'mintAdmin'],
  ['proposerControlActivationHeight', 'proposerControlAdmin'],
  ['contractSizeLimitActivationHeight', 'contractSizeLimit'],
  // From ev-reth 0.6.0 on, an admin without a list lets nobody deploy.
  ['deployAllowlistActivationHeight', 'deployAllowlist', 'deployAllowlistAdmin'],
].map(([height, ...values]) => ({ height: `evolve.${height}`, values: values.map((one) => `evolve.${one}`) }))

const withoutSchedule =
  /^(chainId|terminalTotalDifficulty|evolve\.(baseFeeMaxChangeDenominator|baseFeeElasticityMultiplier|initialBaseFeePerGas))$/
const forkByHeight =
  /^(homestead|daoFork|eip15[058]|byzantium|constantinople|petersburg|istanbul|muirGlacier|berlin|london|arrowGlacier|grayGlacier|mergeNetsplit)Block$/
const forkByTime = /^(shanghai|cancun|prague|osaka|bpo[1-5]|amsterdam)Time$/
const firstProposer = 'evolve.initialNextProposer'

type Specs = readonly [before: Settings, after: Settings]
type Judged = Omit<SpecChange, 'key'>

export const specChanges = (before: Settings, after: Settings): SpecChange[] =>
  changedKeys(before, after).map((key) => ({ key, ...judge(key, [before, after]) }))

function judge(key: string, specs: Specs): Judged {
  const rule = evolveRules.find(({ values, height }) => values.includes(key) || key === height)
  if (rule !== undefined) return ofEvolveRule(rule, specs)
  if (key === firstProposer) return ofFirstProposer(specs)
  if (withoutSchedule.test(key))
    return { effect: { kind: 'height', height: 0 }, because: 'ev-reth cannot schedule this key' }
  if (forkByHeight.test(key)) return { effect: atHeight(earliest(key, specs)), because: '' }
  // A fork that a later version knows has its time too.
  if (/^\w+Time$/.test(key))
    return {
      effect: atTime(earliest(key, specs)),
      because: forkByTime.test(key)
        ? ''
        : 'if the client knows this fork; evha does not, so check its spelling',
    }
  const fork = key === 'depositContractAddress' ? 'prague' : /^blobSchedule\.(\w+)\./.exec(key)?.[1]
  if (fork !== undefined) return { effect: atTime(earliest(`${fork.toLowerCase()}Time`, specs)), because: '' }
  return { effect: { kind: 'unknown' }, because: '' }
}

const never = Number.POSITIVE_INFINITY
/** A value that is no number counts as the earliest moment. */
const momentIn = (value: string | undefined) => (value === undefined ? never : Number(value) || 0)
/** A moved fork changes the blocks between its old and its new moment. */
const earliest = (key: string, specs: Specs) => Math.min(...specs.map((spec) => momentIn(spec[key])))

const atTime = (seconds: number): Effect =>
  seconds === never ? { kind: 'never' } : { kind: 'time', seconds }
const atHeight = (height: number): Effect =>
  height === never ? { kind: 'never' } : { kind: 'height', height }

/** An empty list and an admin or proposer of zeros count as absent. A sink of zeros does not. */
function valueIn(spec: Settings, key: string): string | undefined {
  const value = spec[key] ?? '[]'
  return value === '[]' || (/(Admin|Proposer)$/.test(key) && /^0x0+$/.test(value)) ? undefined : value
}

function ofEvolveRule({ values, height }: (typeof evolveRules)[number], specs: Specs): Judged {
  const [old, next] = specs.map((spec) => {
    const each = values.map((key) => valueIn(spec, key))
    const set = each.every((one) => one === undefined) ? undefined : each.join(' ')
    return { set, from: set === undefined ? never : momentIn(spec[height] ?? '0') }
  })
  if (old === undefined || next === undefined || (old.set === next.set && old.from === next.from))
    return { effect: { kind: 'never' }, because: '' }
  const isUnscheduled = next.set !== undefined && specs[1][height] === undefined
  const isReplaced = old.set !== undefined && old.from < next.from
  return {
    effect: atHeight(Math.min(old.from, next.from)),
    because: isReplaced
      ? 'the present rule begins there, and ev-reth keeps only one'
      : isUnscheduled
        ? `${height} is not set`
        : '',
  }
}

/** The client names it to its node as soon as the rule has an admin, also before the rule's first block. */
function ofFirstProposer(specs: Specs): Judged {
  const [old, next] = specs.map(
    (spec) => valueIn(spec, 'evolve.proposerControlAdmin') && valueIn(spec, firstProposer),
  )
  return old === next
    ? { effect: { kind: 'never' }, because: '' }
    : {
        effect: { kind: 'restart' },
        because: 'the client names this proposer before the activation height too',
      }
}
