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

/** A sentence in lines of at most `width` columns; a longer word gets its own line and is not cut. */
export function wrap(text: string, width: number): string[] {
  const lines: string[] = []
  let line = ''
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line)
      line = word
    } else line = line === '' ? word : `${line} ${word}`
  }
  return [...lines, line]
}
