import { usage } from './errors.ts'

const plain = /^[A-Za-z0-9_./:,@%+-]+$/
const plainOption = /^-[A-Za-z0-9_./:,@%+=-]+$/
/** Words that a POSIX shell (or bash) would read as syntax in the first place. */
const reserved = new Set(
  'if then else elif fi do done case esac while until for in function select time coproc'.split(' '),
)

/**
 * One word for a POSIX shell, single-quoted unless every character is harmless. Throws EvhaError `usage` for a NUL
 * character, because no argument of a process can contain one.
 */
export function quote(word: string): string {
  if (word.includes('\0')) {
    throw usage(
      `an argument contains a NUL character: ${JSON.stringify(word)}`,
      'take the NUL character out of the runbook',
    )
  }
  const harmless = (plain.test(word) || plainOption.test(word)) && !reserved.has(word)
  return harmless ? word : `'${word.replaceAll("'", `'\\''`)}'`
}

/** Text that dash and bash read back as exactly these words. */
export function quoteAll(words: readonly string[]): string {
  return words.map(quote).join(' ')
}
