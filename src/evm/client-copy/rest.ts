import { reads, script } from '../../base/command.ts'
import { WhyNot } from '../../base/why-not.ts'
import { labelledLines } from '../../host/labelled-lines.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** One inspection of a directory that is to be copied. */
export interface DirectoryState {
  readonly isThere: boolean
  /** Of all its files, without holes. */
  readonly bytes: number
  /**
   * sha256 over path, size and last change of every file; the same at two looks when nothing was written between them.
   */
  readonly seen: string
  /** A process that has one of the files open, as `PID NAME`; '' if absent. */
  readonly openIn: string
  /** A symbolic link in it, '' if absent: its target would be missing in the copy. */
  readonly link: string
}

/** Prints `key value` lines; nothing when the directory is missing. */
export const inspectRestCommand = (dir: string) =>
  reads(
    `see whether ${dir} is at rest`,
    script(
      `. client-data.sh
export LC_ALL=C
[ -d "$1" ] || exit 0
cd "$1"
echo "bytes $(find . -type f -printf '%b\\n' | awk '{ sum += $1 } END { printf "%.0f", sum * 512 }')"
echo "seen $(find . -type f -printf '%p %i:%C@:%s\\n' | sort | sha256sum | cut -d ' ' -f 1)"
echo "link $(find . -type l -print -quit)"
echo "open $(open_in .)"`,
      dir,
    ),
    { timeoutMs: 120_000 },
  )

export async function inspectRest(context: CommonContext, host: Host, dir: string): Promise<DirectoryState> {
  const value = labelledLines(await runOk(context, host, inspectRestCommand(dir)))
  return {
    isThere: value('seen') !== '',
    bytes: Number(value('bytes')) || 0,
    seen: value('seen'),
    openIn: value('open'),
    link: value('link'),
  }
}

/** Why it cannot be copied, as one sentence without its host; null when it can. */
export function whyNotCopied(dir: string, { isThere, bytes, openIn, link }: DirectoryState): WhyNot | null {
  if (!isThere)
    return new WhyNot(`there is no directory ${dir}, from which evha is to copy the execution clients`)
  if (bytes === 0)
    return new WhyNot(`${dir}, from which evha is to copy the execution clients, holds no data`)
  if (openIn !== '')
    return new WhyNot(
      `${dir} is open in the process ${openIn}: a copy of a database under a running client is torn`,
    )
  return link === ''
    ? null
    : new WhyNot(`${dir} holds the link ${link.replace(/^\.\//, '')}: its target would be missing in a copy`)
}
