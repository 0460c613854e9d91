import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { succeeds } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/**
 * Puts a staged file in place of a live one, with the live one's owner and mode. Keeps the live one at `keep` unless a
 * file is there already.
 */
export function copyOver(from: string, to: string, keep: string | null): Command {
  return changes(`put ${to} in place`, sh('install-staged.sh', { staged: from, live: to, keep: keep ?? '' }))
}

/** Moves a file into the directory of `to`, under its own name, where nothing loads it; a missing one is fine. */
export function putAway(path: string, to: string): Command {
  return changes(
    `put ${path} away`,
    script(
      'if [ -e "$1" ]; then mkdir -p "${2%/*}"; mv -f "$1" "${2%/*}/"; sync "${1%/*}" "${2%/*}"; fi',
      path,
      to,
    ),
  )
}

export function fileExists(context: CommonContext, host: Host, path: string): Promise<boolean> {
  return succeeds(context, host, reads(`look for ${path}`, ['test', '-e', path]))
}
