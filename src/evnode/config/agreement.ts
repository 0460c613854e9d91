// Finds the members that differ from the others in a setting on which all must agree.

import { namespaceHexOf } from '../da-namespace.ts'
import { durationMs, durationText } from './go-duration.ts'
import { keysWhere, settings } from './settings.ts'

/** By dotted key. An absent setting has the node's default, so one that an older build lacks is no difference. */
export type AgreedValues = Readonly<Record<string, string>>

/** `read` gives the value of a key, or `absent`. Equal values have equal text. */
export function agreedValues(read: (key: string, absent: string) => string): AgreedValues {
  const keys = keysWhere(({ members }) => members === 'mustAgree' || members === 'together')
  const values = Object.fromEntries(
    keys.map((key) => {
      const { type, absent = '' } = settings.get(key) ?? {}
      const ms = type === 'duration' ? durationMs(read(key, absent)) : undefined
      return [key, ms === undefined ? read(key, absent) : durationText(ms)]
    }),
  )
  return {
    ...values,
    'da.data_namespace': read('da.data_namespace', '') || read('da.namespace', ''),
    ...(values['node.lazy_mode'] === 'true' ? {} : { 'node.lazy_block_interval': 'unused' }),
  }
}

export interface ComparedMember {
  readonly name: string
  /** What its next start uses. */
  readonly agreed: AgreedValues
  /** The namespaces that its process reports, in hex; absent when it does not answer. */
  readonly running?: { readonly header: string; readonly data: string } | undefined
}

export interface Departure {
  readonly name: string
  readonly key: string
  /** `files`: its next start would differ. `process`: only its running process does. */
  readonly by: 'files' | 'process'
  readonly value: string
  /** The chain's value; null when only the running processes have it. */
  readonly usual: string | null
}

const reported: Readonly<Record<string, 'header' | 'data'>> = {
  'da.namespace': 'header',
  'da.data_namespace': 'data',
}

/** The most frequent value; the first one wins a tie. */
function commonest(values: readonly string[]): string | undefined {
  const count = (value: string) => values.filter((one) => one === value).length
  return values.toSorted((one, two) => count(two) - count(one))[0]
}

/** The chain uses what most processes report, or else what most files say. The leader breaks a tie. */
export function departures(members: readonly ComparedMember[], leader: string | null): Departure[] {
  const ranked = members.toSorted((one, two) => Number(two.name === leader) - Number(one.name === leader))
  return Object.keys(members[0]?.agreed ?? {}).flatMap((key) => {
    const part = reported[key]
    const inProcess = ({ running }: ComparedMember) => (part === undefined ? undefined : running?.[part])
    const inFiles = ranked.map(({ agreed }) => agreed[key] ?? '')
    const used = commonest(ranked.flatMap((one) => inProcess(one) ?? []))
    const usual =
      (used === undefined ? commonest(inFiles) : inFiles.find((one) => namespaceHexOf(one) === used)) ?? null
    return members.flatMap((member): Departure[] => {
      const [{ name }, value = ''] = [member, member.agreed[key]]
      if (value !== usual) return [{ name, key, by: 'files', value, usual }]
      return (inProcess(member) ?? used) === used ? [] : [{ name, key, by: 'process', value, usual }]
    })
  })
}
