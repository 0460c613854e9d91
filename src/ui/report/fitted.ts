import { type Row, twoColumns, wrap } from '../columns.ts'

/**
 * A report's Markdown for a terminal: tables become columns, and long lines are wrapped. Commands stay whole, to be
 * copied. For a file or a pipe the Markdown stays as it is.
 */
export function fitted(markdown: string, width: number): string {
  if (!Number.isFinite(width)) return markdown
  const codeTableOrLine = /^(`{3,})sh\n[\s\S]*?\n\1$|^\|.*(?:\n\|.*)*|^.+/gm
  return markdown.replace(codeTableOrLine, (part, fence: string | undefined) =>
    fence === undefined ? linesOf(part.replaceAll('&lt;', '<'), width).join('\n') : part,
  )
}

function linesOf(part: string, width: number): string[] {
  if (part.startsWith('|')) return twoColumns(rowsOf(part), width)
  if (!part.startsWith('- ')) return wrap(part, width)
  return wrap(part.slice(2), width - 2).map((line, at) => `${at === 0 ? '-' : ' '} ${line}`)
}

/** Two columns explain themselves; more keep their heads. */
function rowsOf(table: string): Row[] {
  const [heads = [], , ...rows] = table.split('\n').map((line) => line.slice(2, -2).split(' | '))
  return (heads.length > 2 ? [heads, ...rows] : rows)
    .map((cells) => cells.map((cell) => cell.replaceAll('\\|', '|')))
    .map(([label = '', ...rest]) => [label, rest.join(' | ')])
}
