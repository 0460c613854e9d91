import type { Mistake, Problem } from './problem.ts'

/** Characters that look like a space or are invisible, but are no space in YAML. */
export const oddSpace = /[\u00a0\u1680\u2000-\u200d\u202f\u205f\u2060\u3000]/
export const retype = 'type an ordinary space there; text copied from a web page or a chat often has others'

export function named(character: string): string {
  const code = `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`
  return character === '\u00a0' ? `a non-breaking space (${code})` : `an invisible character (${code})`
}

/** Lines whose indentation has other characters than spaces. */
export function wrongIndentation(text: string, mistakes: readonly Mistake[]): Problem[] {
  const lines = text.replace(/^\uFEFF/, '').split('\n')
  const indented = (character: RegExp) =>
    lines.flatMap((line, i) => {
      const indentation = /^(?:\s|[\u200b-\u200d\u2060])*/.exec(line)?.[0] ?? ''
      const isContent = line.length > indentation.length && line[indentation.length] !== '#'
      return isContent && character.test(indentation) ? [i + 1] : []
    })
  const problems: Problem[] = []
  const [odd, ...moreOdd] = indented(oddSpace)
  if (odd !== undefined) {
    const what = named(oddSpace.exec(lines[odd - 1] ?? '')?.[0] ?? '')
    const message = `${these(moreOdd)} indented with ${what}, which YAML does not accept`
    problems.push({ path: [], line: odd, message, hint: retype })
  }
  const [tab, ...moreTabs] = mistakes.some(({ code }) => code === 'TAB_AS_INDENT') ? indented(/\t/) : []
  if (tab !== undefined) {
    const message = `${these(moreTabs)} indented with tabs, which YAML does not accept`
    problems.push({ path: [], line: tab, message, hint: 'replace each tab with two spaces' })
  }
  return problems
}

const namedMax = 10

function these(others: readonly number[]): string {
  if (others.length === 0) return 'this line is'
  const more = others.length > namedMax ? ' and more' : ''
  return `this line and ${others.slice(0, namedMax).join(', ')}${more} are`
}
