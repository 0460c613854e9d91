// Changes one flag in the text of a unit or a shell command, and leaves all else as the operator wrote it.

import { isMap, isScalar, parseDocument, visit } from 'yaml'

const notInComment = String.raw`(?<!^\s*[#;].*)`
const value = String.raw`(?:"[^"\n]*"|'[^'\n]*'|[^\s;\\"']+)`

/** Needs no quotes in systemd, a shell or Compose. */
export const isPlainValue = (text: string): boolean => /^[\w.,:/@+=-]*$/.test(text)

/** Puts `word` in place of each use of `--name` and its value; '' removes them. null when the text lacks the flag. */
export function replaceFlag(text: string, name: string, word: string): string | null {
  const flag = String.raw`(?<=\s|^)${notInComment}--${name.replaceAll('.', '\\.')}(?![\w.-])`
  const uses = new RegExp(
    String.raw`${flag}(?:=${value}?|(?:[ \t]|\\\r?\n)+(?![-#&|>]|"?\$@)${value})?`,
    'gm',
  )
  return text.search(uses) < 0 ? null : text.replace(uses, () => word)
}

/** `NAME` sets a switch, `NAME=VALUE` a value, and `NAME=` removes the flag. A new one goes before the flags of the Engine API. */
export const withClientFlags = (text: string, flags: readonly string[]): string =>
  flags.reduce((edited, flag) => {
    const word = flag.endsWith('=') ? '' : `--${flag}`
    return (
      replaceFlag(edited, flag.replace(/=.*/, ''), word) ??
      edited.replace(new RegExp(String.raw`${notInComment}(?=--authrpc\.)`, 'm'), () => word && `${word} `)
    )
  }, text)

/** The same in a compose file; null when it has nothing to change. A command is a text, or a list of words. */
export function withService(
  text: string,
  name: string,
  {
    flags,
    image,
    pullsNever,
  }: {
    readonly flags: readonly string[]
    readonly image?: string | undefined
    readonly pullsNever?: boolean
  },
): string | null {
  const document = parseDocument(text)
  const service = document.getIn(['services', name])
  if (document.errors.length > 0 || !isMap(service)) return null
  let hasCommand = false
  visit(service, {
    Seq(_, list) {
      const words = list.items.map((one) => (isScalar(one) ? String(one.value) : ' '))
      if (
        flags.length === 0 ||
        words.some((word) => /\s/.test(word)) ||
        !words.some((word) => word.startsWith('--authrpc.'))
      )
        return undefined
      list.items = withClientFlags(words.join(' '), flags)
        .split(' ')
        .filter(Boolean)
        .map((word) => document.createNode(word))
      hasCommand = true
      return visit.SKIP
    },
    Scalar(_, one) {
      if (!/\s--authrpc\./.test(String(one.value))) return
      one.value = withClientFlags(String(one.value), flags)
      hasCommand = true
    },
  })
  if (image !== undefined) service.set('image', image)
  // The name is pinned, so what a registry has under it is not the operator's.
  if (image !== undefined && (pullsNever || service.has('pull_policy'))) service.set('pull_policy', 'never')
  return hasCommand || image !== undefined ? document.toString({ lineWidth: 0 }) : null
}
