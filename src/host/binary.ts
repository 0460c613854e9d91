import { reads, script } from '../base/command.ts'
import { configValues } from '../evnode/config/text.ts'
import { defaultsIn } from '../evnode/config/unknown.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** A node's binary as its host sees it. */
export interface Binary {
  /** '' if absent. */
  readonly sha256: string
  /** The output of its `version`. */
  readonly version: string
  /** The flags of `askedFlags` that its `start --help` lists; null when it lists no flag of a node. */
  readonly knownFlags: readonly string[] | null
}

export const inspectBinary = (path: string) =>
  reads(`inspect ${path}`, script('. about-binary.sh\nabout_binary "$1"', path), { timeoutMs: 60_000 })

export const binaryOn = async (context: CommonContext, host: Host, path: string): Promise<Binary> =>
  readBinary(await runOk(context, host, inspectBinary(path)))

export const inspectDefaults = (path: string) =>
  reads(
    `ask ${path} for its defaults`,
    script('. about-binary.sh\nprints_defaults=yes\nabout_binary "$1"', path),
    {
      timeoutMs: 90_000,
    },
  )

/** The default of each setting that the binary names, by dotted key. */
export async function defaultsOf(
  context: CommonContext,
  host: Host,
  path: string,
): Promise<ReadonlyMap<string, string>> {
  const [help = '', fresh = ''] = (await runOk(context, host, inspectDefaults(path))).split(/^--$/m)
  return new Map([...defaultsIn(help), ...configValues(fresh)])
}

export function readBinary(text: string): Binary {
  const lines = text.split('\n').map((line) => {
    const at = line.indexOf(' ')
    return at === -1 ? ([line, ''] as const) : ([line.slice(0, at), line.slice(at + 1).trim()] as const)
  })
  const value = (key: string) => lines.find(([name]) => name === key)?.[1] ?? ''
  return {
    sha256: value('binary'),
    version: value('version'),
    knownFlags:
      value('help') === '' ? null : lines.filter(([name]) => name === 'flag').map(([, flag]) => flag),
  }
}
