import { withoutAddressKeys } from '../../base/address-keys.ts'
import { polledAddress } from '../config/da-polling.ts'
import { withoutDaStart } from './da-start.ts'
import { replaceFlag } from './edit-flags.ts'
import { execQuote } from './exec-start.ts'
import { flagOverrides, nodeCommand, parseUnit, type Unit } from './unit.ts'

/**
 * The text of a unit in which no flag overrides this `da.address` of evnode.yaml; null when a drop-in has the flag. A flag
 * that shares a variable with others cannot be removed. It is repeated, because the last value counts.
 */
export function unitForDaAddress(unit: Unit, text: string, address: string): string | null {
  const flagIn = (edited: string) =>
    flagOverrides(nodeCommand(parseUnit(withoutDaStart(edited), unit.dropIns, unit.surroundings)))[
      'da.address'
    ]
  if (flagIn(text) === undefined) return text
  const removed = replaceFlag(text, '(?:evnode|rollkit).da.address', '') ?? text
  const repeated = removed.replace(
    /^ExecStart=(?:.*\\\n)*.+$/m,
    (line) => `${line} ${execQuote(`--evnode.da.address=${address}`)}`,
  )
  // A flag shows in the list of processes, so it gets no key that it does not have already.
  const hasNewKey =
    withoutAddressKeys(address) !== address && polledAddress(String(flagIn(text))) !== polledAddress(address)
  return (
    [removed, ...(hasNewKey ? [] : [repeated])].find((edited) => (flagIn(edited) ?? address) === address) ??
    null
  )
}
