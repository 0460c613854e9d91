// The chain's DA namespaces as each member's host keeps them. The member's fence compares them before each start (namespaces.sh).

import type { AgreedValues, ComparedMember, Departure } from '../config/agreement.ts'
import { namespaceHexOf, namespaceKeys } from '../da-namespace.ts'

/** A host cannot read such a value back from the command line that systemd shows. It is left out, so that it stops no start. */
const unreadable = /["'\\$%\p{Cc}]|^[ -]|[ ;]$| [ ;-]|(^| )(start|run|node)( |$)/u

/** A line `KEY VALUE` for each namespace; only `KEY` for an empty one. */
export const recordOf = ({ agreed }: { readonly agreed: AgreedValues }): string =>
  Object.values(namespaceKeys)
    .filter((key) => !unreadable.test(agreed[key] ?? ''))
    .map((key) => `${key} ${agreed[key] ?? ''}`.trimEnd())
    .join('\n')

/** A member with the record of its host; '' without one. */
export interface RecordedMember extends ComparedMember {
  readonly recorded: string
}

/** The namespaces for which the member's fence refuses its next start. */
export const refusedBy = ({ name, agreed, recorded }: RecordedMember): Departure[] =>
  Object.values(namespaceKeys).flatMap((key) => {
    const line = recorded.split('\n').find((one) => `${one} `.startsWith(`${key} `))
    const [usual, value = ''] = [line?.slice(key.length + 1), agreed[key]]
    return usual === undefined || usual === value ? [] : { name, key, by: 'files', value, usual }
  })

/** The record of the namespaces that `quorum` members both run with and have in their files; null when there are none. */
export function chainRecord(members: readonly ComparedMember[], quorum: number): string | null {
  const isRunning = ({ agreed, running }: ComparedMember) =>
    (['header', 'data'] as const).every(
      (part) => running?.[part] === namespaceHexOf(agreed[namespaceKeys[part]] ?? ''),
    )
  const records = members.filter(isRunning).map(recordOf)
  return records.find((one) => records.filter((other) => other === one).length >= quorum) ?? null
}
