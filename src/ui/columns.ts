/** The columns of a terminal that does not tell its size. */
export const usualWidth = 80

export type Row = readonly [label: string, value: string]

/** The width for wrapping; lines for a file or a pipe are never wrapped. */
export function widthOf(stream: {
  readonly isTTY?: boolean | undefined
  readonly columns?: number | undefined
}) {
  if (stream.isTTY !== true) return Number.POSITIVE_INFINITY
  // A terminal without a known size reports 0.
  return Math.max(40, stream.columns || usualWidth)
}

/** Rows of label and value in two columns; a long value continues in its column. */
export function twoColumns(
  rows: readonly Row[],
  width: number,
  indent = '  ',
  paint = (label: string) => label,
) {
  const labelWidth = Math.max(0, ...rows.map(([label]) => label.length))
  const hanging = indent + ' '.repeat(labelWidth + 2)
  return rows.flatMap(([label, value]) => {
    const [first = '', ...rest] = wrap(value, width - hanging.length)
    const head = `${indent}${paint(label)}${' '.repeat(labelWidth - label.length + 2)}${first}`
    return [head.trimEnd(), ...rest.map((line) => hanging + line)]
  })
}

const programs =
  'systemctl|journalctl|ssh|scp|docker|apt-get|ufw|firewall-cmd|chmod|chown|cp|mv|rm|ss|df|mount|timedatectl|useradd|sudo|ssh-keygen|traffic:'
const verbs =
  'init|attach|check|plan|rehearse|migrate|rollback|bootstrap|watch|restart|drill|repair|replace|recover|status|explain|resume|pause|abort|adopt|lock|put-away|report'
/** A command stands between backticks, or begins a clause and lasts to its end. */
const commands = new RegExp(
  `\`[^\`]+\`|\\(umask .*\\)|(?<=^ *|[:;] +)(?:(?:${programs}) |evha (?:${verbs})\\b(?!(?: release)?:)).*?(?=[;,.] |$)`,
  'g',
)

/** A sentence in lines of at most `width` columns. A longer word or command gets its own line, so that it can be pasted. */
export function wrap(text: string, width: number): string[] {
  const lines: string[] = []
  let line = ''
  for (const word of text.replace(commands, (command) => command.replaceAll(' ', '\0')).split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line)
      line = word
    } else line = line === '' ? word : `${line} ${word}`
  }
  return [...lines, line].map((one) => one.replaceAll('\0', ' '))
}

/** As many leading clauses of a sentence as fit in one line; at worst, as many words. */
export function shortened(text: string, width: number): string {
  if (text.length <= width) return text
  const head = text.slice(0, width + 1)
  return /^(.*)[;:,](?: |$)/.exec(head)?.[1] ?? `${head.slice(0, width).replace(/ \S*$|.$/, '')}…`
}

/** Lines that were written with their own columns. A long one continues below its last column. */
export const refolded = (lines: readonly string[], width: number): string[] =>
  lines.flatMap((line) => {
    const head = /^ +(\S.{0,14}? {2,})?/.exec(line)?.[0] ?? ''
    return wrap(line.slice(head.length), width - head.length).map(
      (part, k) => (k === 0 ? head : ' '.repeat(head.length)) + part,
    )
  })
