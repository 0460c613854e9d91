// What an ev-reth prunes. A client crashes on the data of one that prunes otherwise (node.md: ev-reth).

import { flagsMatching } from '../client-command.ts'
import type { Settings } from '../client-rules.ts'

/** What reth's `--full` and `--minimal` stand for. */
const [recent, newest] = ['distance 10064', 'distance 64']
const history = { sender_recovery: 'full', account_history: recent, storage_history: recent }
const presets: Readonly<Record<string, Settings>> = {
  '--full': { ...history, receipts: recent },
  '--minimal': { ...history, receipts: newest, transaction_lookup: 'full', bodies_history: recent },
}

/** The names in reth.toml by those in flags, without dashes: older versions write the flags so. */
const segments: Readonly<Record<string, string>> = {
  senderrecovery: 'sender_recovery',
  transactionlookup: 'transaction_lookup',
  accounthistory: 'account_history',
  storagehistory: 'storage_history',
  bodies: 'bodies_history',
}

/** They say when pruning runs, not what it removes. With these values they do not count as a pruning flag. */
const pace: Settings = {
  '--block-interval': '5',
  '--prune.block-interval': '5',
  '--prune.minimum-distance': '10064',
}

/**
 * The pruned parts by their names in reth.toml; empty for an archive node. Any pruning flag replaces the file's whole
 * section, so `toml` counts only without one.
 */
export function pruningOf(words: readonly string[], toml: string): Settings {
  const flags = Object.entries(flagsMatching(words, /^--(full$|minimal$|block-interval$|prune\.)/)).filter(
    ([flag, value]) => pace[flag] !== value,
  )
  const all = flags.length === 0 ? inFile(toml) : inFlags(flags)
  // `--full` prunes the bodies before the merge, and these chains begin after it.
  return Object.fromEntries(
    Object.entries(all).filter(([key, mode]) => `${key} ${mode}` !== 'bodies_history before 0'),
  )
}

function inFlags(flags: readonly (readonly [flag: string, value: string])[]): Settings {
  const all: Record<string, string> = Object.assign({}, ...flags.map(([flag]) => presets[flag]))
  for (const [flag, value] of flags) {
    const [, part, mode] = /^--prune\.([\w-]+)\.([\w-]+)$/.exec(flag) ?? []
    if (part === undefined) continue
    all[segments[part.replaceAll('-', '')] ?? part] =
      mode === 'full' ? mode : mode === 'pre-merge' ? 'before 0' : `${mode} ${value}`
  }
  const filter = flags.find(([flag]) => flag === '--prune.receiptslogfilter')?.[1]
  if (filter === undefined) return all
  delete all['receipts']
  for (const one of filter.toLowerCase().split(',')) {
    const [address, ...mode] = one.trim().split(':')
    all[`receipts_log_filter.${address}`] = mode.join(' ')
  }
  return all
}

/** Reads tables, dotted keys and inline tables alike: reth writes the first, and its manual has the last. */
function inFile(toml: string): Settings {
  const all: Record<string, string> = {}
  let table = ''
  for (const line of toml.replace(/#.*|[ \t\r"']|(?<=\d)_/g, '').split('\n')) {
    table = /^\[+(.*?)\]+$/.exec(line)?.[1] ?? table
    if (line.startsWith('[')) continue
    for (const [path, value] of entriesIn(line, table === '' ? [] : [table])) {
      const [, key, mode] = /^prune\.(?:segments|parts)\.(.+?)(?:\.(distance|before))?$/.exec(path) ?? []
      if (key !== undefined) all[key.toLowerCase()] = mode === undefined ? value : `${mode} ${value}`
    }
  }
  return all
}

/** The plain values of one line without spaces and quotes, by their dotted paths. */
function entriesIn(line: string, table: readonly string[]): [path: string, value: string][] {
  const path = [...table]
  return [...line.matchAll(/([\w.]+)=(\{|\w+)|\}/g)].flatMap(([, key, value = '']): [string, string][] => {
    if (key === undefined) path.pop()
    else if (value === '{') path.push(key)
    else return [[[...path, key].join('.'), value]]
    return []
  })
}

export const pruningInWords = (pruning: Settings): string =>
  Object.keys(pruning).length === 0
    ? 'prunes nothing'
    : `prunes ${Object.entries(pruning)
        .map(([part, mode]) => `${part} (${mode})`)
        .slice(0, 6)
        .join(', ')}`
