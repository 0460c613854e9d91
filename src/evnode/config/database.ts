// The settings with which the node opens its store (node.md: Database settings).

import { basename } from 'node:path'
import { settings } from './settings.ts'

export const thresholdKey = 'db_value_threshold'
export const optionsKey = 'db_badger_options'
const databaseKeys = ['db_compactors', thresholdKey, optionsKey]

/** The names of the variables that set them for this program. */
export const databaseVariables = (program: string): string[] =>
  databaseKeys.map((key) => `${basename(program)}_${key.toUpperCase()}`)

/** By key, without those that have their defaults. */
export type DatabaseSettings = Readonly<Record<string, string>>

interface HasDatabase {
  readonly database?: DatabaseSettings
}

const defaultOf = (key: string) => settings.get(key)?.absent ?? ''

/** `read` gives the value of a key, or `absent`. */
export const databaseSettings = (read: (key: string, absent: string) => string): DatabaseSettings =>
  Object.fromEntries(
    databaseKeys
      .map((key) => [key, read(key, defaultOf(key))] as const)
      .filter(([key, value]) => value !== defaultOf(key)),
  )

/**
 * Each transaction ends with its version in digits. A threshold at or below their number sends them to the value log,
 * and the next opening then drops the memtable from there on. A version has up to 19 digits, and evha's marks raise it.
 */
const thresholdMin = 20

/** As `restart --config` takes it. */
export const safeThreshold = `${thresholdKey}=${defaultOf(thresholdKey)}`

/** Why a kill may lose blocks under these settings; null when it does not. The node itself refuses the other options of that kind. */
export function losingThreshold({ database = {} }: HasDatabase) {
  const threshold = database[thresholdKey]
  if (!(Number(threshold) < thresholdMin)) return null
  return {
    problem: `${thresholdKey} is ${threshold}`,
    why: `below ${thresholdMin} a kill can lose the newest blocks of the store, and a single sequencer then signs their heights again`,
  }
}

/**
 * The change with which a single sequencer syncs each write, so that it signs no height again after a power cut.
 * A build before v1.6.0 ignores the key. There is none if the operator has chosen, or if the unit overrides the file.
 */
export function syncedWrites(
  { database = {} }: HasDatabase,
  ofUnit: Readonly<Record<string, unknown>>,
): Readonly<Record<string, string>> {
  const options = (database[optionsKey] ?? '').replace(/[;\s]+$/, '')
  if (optionsKey in ofUnit || /(^|;)\s*syncwrites\s*=/i.test(options)) return {}
  return { [optionsKey]: `${options}${options && '; '}syncwrites=true` }
}

/** For a gate. */
export const syncedWritesRow = [
  'power cut',
  'evnode.yaml gets syncwrites=true; with that, ev-node v1.6.0 or later signs no height again after a power cut',
] as const
