import { advice, cited } from '../../../base/advice.ts'
import { blocked, rethrowUnless } from '../../../base/errors.ts'
import { quoteAll } from '../../../base/quote.ts'
import { keyOfFlag, mayBeSecret } from '../../../evnode/config/settings.ts'
import { configValues } from '../../../evnode/config/text.ts'
import { unitEntries } from '../../../evnode/unit/file.ts'
import { startConditions } from '../../../evnode/unit/trial.ts'
import { readSecretFile } from '../../../host/files/files.ts'
import { fileExists } from '../../../host/files/swap.ts'
import {
  absent,
  copyPath,
  digestIn,
  editedIn,
  type FileListing,
  type FileSide,
  listStartFiles,
  versionIn,
} from '../../../host/start-files/start-files.ts'
import { configPath, genesisPath } from '../../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { onEach, orNull, runOk } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'

/** A start file that differs from the version that evha has prepared or tried. */
export interface FileChange {
  readonly host: Host
  readonly path: string
  /** The earlier version. */
  readonly was: string
  /** The conditions of a start that it adds to the unit. */
  readonly added: readonly string[]
  /** One sentence without secrets. */
  readonly says: string
  /** The command that undoes the change; null when evha has no copy. */
  readonly undo: string | null
}

/** `side` has the versions that the files should have now. */
export function changesOn(
  context: CommonContext,
  host: Host,
  listing: FileListing,
  side: FileSide,
): Promise<FileChange[]> {
  const read = (path: string) => orNull(context, () => runOk(context, host, readSecretFile(path)))
  const described = editedIn(listing).map(async (path): Promise<FileChange> => {
    const kept = listing.kept.find((one) => one.path === path)
    const [was, is] = [kept?.[side] ?? absent, versionIn(listing, path)]
    const copy = kept === undefined || kept.copies === 'none' || was === absent ? null : copyPath(kept, side)
    const settingsIn = readerOf(host.spec, path)
    const [before, after] =
      settingsIn === null || is === absent
        ? [null, null]
        : [copy === null ? '' : await read(copy), await read(path)]
    const added = await orNull(context, async () => {
      if (settingsIn !== unitSettings || before === null || after === null) return []
      const known = startConditions(unitEntries(before))
      return startConditions(unitEntries(after)).filter((line) => !known.includes(line))
    })
    const what = () => {
      if (is === absent) return 'was removed'
      if (digestIn(is) === digestIn(was)) return `has another mode or owner: ${is.replace(/ \w+$/, '')}`
      const verb = was === absent ? 'is new' : 'has changed'
      return settingsIn === null || before === null || after === null
        ? verb
        : `${verb}: ${differenceInWords(settingsIn, before, after)}`
    }
    const [mode = '', uid = '', gid = ''] = was.split(/[ :]/)
    const hasCopy = copy !== null && (await fileExists(context, host, copy))
    const undo = hasCopy
      ? ['install', '-b', '-m', mode, '-o', uid, '-g', gid, copy, path]
      : was === absent
        ? ['mv', path, `${path}~`]
        : null
    return {
      host,
      path,
      was,
      added: added ?? [],
      says: `${host.spec.name}: ${path} ${what()}`,
      undo: undo === null ? null : quoteAll(undo),
    }
  })
  return Promise.all(described)
}

type SettingsReader = (text: string) => ReadonlyMap<string, string>

/** null for a file of which nothing may be shown, or that is no text. */
function readerOf(spec: NodeSpec, path: string): SettingsReader | null {
  if (path === configPath(spec) || path === genesisPath(spec)) return configValues
  return path.endsWith(`/${spec.unit}`) || path.includes(`/${spec.unit}.d/`) ? unitSettings : null
}

/** The keys of a unit, and each flag of its commands as a key of its own. */
export function unitSettings(text: string): ReadonlyMap<string, string> {
  const all = new Map<string, string>()
  for (const { key, value } of unitEntries(text)) {
    if (key === '') continue
    const [first = '', ...flags] = key === 'ExecStart' ? value.split(/\s+(?=--)/) : [value]
    all.set(key, `${all.get(key) ?? ''} ${first}`.trim())
    for (const flag of flags)
      all.set(flag.replace(/[=\s].*/, ''), flag.replace(/^[^=\s]*[=\s]*/, '') || 'true')
  }
  return all
}

const keysMax = 8

/** Any text may be a secret, so only numbers, durations and a few words are shown. */
const harmless =
  /^([\d.]{1,9}[a-zµ]{0,3}){1,3}$|^(true|false|yes|no|always|on-failure|debug|info|warn|error|json|text)$/

export function differenceInWords(settingsIn: SettingsReader, beforeText: string, afterText: string): string {
  const shown = (key: string, value: string | undefined) => {
    if (value === undefined) return '(absent)'
    const setting = /^\w+\../.test(key) ? key : keyOfFlag(key)
    const isSecret = setting === '' ? /token|secret|pass|key/i.test(key) : mayBeSecret(setting)
    return harmless.test(value) && !isSecret ? value : '[redacted]'
  }
  try {
    const [before, after] = [settingsIn(beforeText), settingsIn(afterText)]
    const keys = [...new Set([...before.keys(), ...after.keys()])].filter(
      (key) => before.get(key) !== after.get(key),
    )
    const lines = keys
      .slice(0, keysMax)
      .map((key) => `${key} ${shown(key, before.get(key))} -> ${shown(key, after.get(key))}`)
    return (
      [...lines, ...(keys.length > keysMax ? [`and ${keys.length - keysMax} more`] : [])].join(', ') ||
      'only comments or layout'
    )
  } catch (thrown) {
    rethrowUnless(thrown)
    return 'evha cannot read its settings'
  }
}

/** Names the files that have changed since the gate's trial; '' when no file has changed. */
export async function changedSinceTrial(context: CommonContext, hosts: readonly Host[]): Promise<string> {
  if (context.dryRun) return ''
  const edited = await onEach(hosts, async (host) => editedIn(await listStartFiles(context, host)))
  return Object.entries(edited)
    .flatMap(([name, paths]) => paths.map((path) => `${name}: ${path} has changed since its trial start`))
    .join('; ')
}

/** For the last moment before a stop. */
export async function refuseChanged(
  context: CommonContext,
  hosts: readonly Host[],
  again = cited('resume'),
): Promise<void> {
  const changed = await changedSinceTrial(context, hosts)
  if (changed !== '')
    throw blocked(
      `${changed}, so evha has not stopped the chain`,
      advice`${again} tests the files as they are now`,
    )
}
