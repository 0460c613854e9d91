import { usage } from '../base/errors.ts'
import { procedures } from '../run/procedures/all.ts'
import { nearestKey } from '../runbook/nearest-key.ts'
import { risks } from '../step-kit/risk.ts'

/**
 * The words for `--confirm`: a gate of a procedure; `forward`, which chooses the cluster at the gates of a rollback;
 * `save`, the gate of `init` and `attach` for a home in no volume; `downgrade`, for hosts that a newer evha has changed;
 * and the losses that a gate may ask a script to accept.
 */
export const confirmable: readonly string[] = [
  ...new Set(procedures.flatMap(({ gates }) => gates)),
  'forward',
  'save',
  'downgrade',
  ...risks,
]

const form = `write it as --confirm GATE=CHAIN_ID, where GATE is one of ${confirmable.join(', ')}`

/**
 * The `--confirm GATE=CHAIN_ID` options of a command line. Throws EvhaError 'usage' for any other form; the run itself
 * compares the chain id with the runbook's.
 */
export function parseConfirms(values: readonly string[]): ReadonlyMap<string, string> {
  const confirms = new Map<string, string>()
  for (const value of values) {
    const [gate, chain] = parseConfirm(value)
    const before = confirms.get(gate)
    if (before !== undefined && before !== chain)
      throw usage(`--confirm ${gate} is given twice, for ${before} and for ${chain}`, 'give it once')
    confirms.set(gate, chain)
  }
  return confirms
}

function parseConfirm(value: string): readonly [string, string] {
  const at = value.indexOf('=')
  if (at < 0) throw usage(`--confirm ${value} has no = and names no chain`, form)
  const name = value.slice(0, at)
  const chain = value.slice(at + 1)
  const gate = confirmable.find((one) => one === name)
  if (gate === undefined) {
    const near = nearestKey(name, confirmable)
    const meant = near === undefined ? '' : `; did you mean ${near}?`
    throw usage(`--confirm ${value}: there is no gate ${JSON.stringify(name)}${meant}`, form)
  }
  if (chain === '' || /\s/.test(chain)) throw usage(`--confirm ${gate}=${chain} names no chain`, form)
  return [gate, chain]
}
