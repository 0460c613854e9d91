import { absolute, type Call, child, complain, type Tool } from './call.ts'

interface Met {
  /** The path as find prints it. */
  readonly shown: string
  readonly kind: string
  isPruned: boolean
}

type Condition = (met: Met) => boolean

const fits = (pattern: string, text: string) =>
  new RegExp(`^${pattern.replace(/[.+^$()|\\]/g, '\\$&').replaceAll('*', '.*')}$`).test(text)

/** The expression of one call. `-exec` collects its paths, and runs after the walk. */
class Expression {
  readonly holds: Condition
  readonly commands: string[][] = []
  minDepth = 0
  maxDepth = Number.POSITIVE_INFINITY
  isDepthFirst = false
  hasQuit = false
  readonly #call: Call
  readonly #words: string[]

  constructor(call: Call, words: readonly string[]) {
    this.#call = call
    const acts = words.some((word) => ['-print', '-printf', '-exec'].includes(word))
    this.#words = acts ? [...words] : ['(', ...words, ')', '-print']
    this.holds = this.#either()
  }

  #next = () => this.#words.shift() ?? ''

  #either(): Condition {
    const all: Condition[] = []
    while (![undefined, '-o', ')'].includes(this.#words[0])) all.push(this.#one())
    const rest = this.#next() === '-o' ? this.#either() : () => false
    return (met) => all.every((one) => one(met)) || rest(met)
  }

  #one(): Condition {
    const word = this.#next()
    if (word === '(') return this.#either()
    if (word === '!') {
      const inner = this.#one()
      return (met) => !inner(met)
    }
    if (word === '-depth') this.isDepthFirst = true
    else if (word === '-mindepth') this.minDepth = Number(this.#next())
    else if (word === '-maxdepth') this.maxDepth = Number(this.#next())
    else {
      const act = this.#action(word)
      if (act === null) return this.#test(word, this.#next())
      return (met) => {
        act(met)
        return true
      }
    }
    return () => true
  }

  #action(word: string): ((met: Met) => unknown) | null {
    if (word === '-prune') return (met) => Object.assign(met, { isPruned: true })
    if (word === '-quit') return () => Object.assign(this, { hasQuit: true })
    if (word === '-exec') {
      const argv = this.#words.splice(0, this.#words.indexOf('{}') + 2).slice(0, -2)
      return ({ shown }) => this.commands.push([...argv, shown])
    }
    if (word !== '-print' && word !== '-printf') return null
    const format = (word === '-print' ? '%p\n' : this.#next()).replaceAll('\\n', '\n')
    // Every link is root's.
    return ({ shown }) => this.#call.io.out.write(format.replace('%U', '0').replace('%p', () => shown))
  }

  #test(word: string, value: string): Condition {
    const { files } = this.#call.host
    const entryOf = ({ shown }: Met) => files.at(absolute(this.#call, shown))
    if (word === '-name') return ({ shown }) => fits(value, shown.split('/').at(-1) ?? '')
    if (word === '-path') return ({ shown }) => fits(value, shown)
    if (word === '-type') return ({ kind }) => kind.startsWith(value)
    if (word === '-user') return (met) => entryOf(met)?.owner.split(':')[0] === value
    // No file here has a megabyte.
    if (word === '-size' && value === '+2048') return () => false
    if (word !== '-newercm') throw new Error(`nobody has modelled find ${word}`)
    // A directory has the time of its last entry.
    const since = Math.max(...[value, ...files.below(value)].map((one) => files.at(one)?.version ?? 0))
    return (met) => (entryOf(met)?.version ?? 0) > since
  }
}

/** find with one starting point. */
export const find: Tool = (call, args) => {
  const follows = args[0] === '-L' || args[0] === '-H' ? args[0] : ''
  const [start = '', ...words] = args.slice(follows === '' ? 0 : 1)
  const expression = new Expression(call, words)
  const { files } = call.host
  const walk = (shown: string, depth: number): void => {
    const path = absolute(call, shown)
    const isFollowed = follows === '-L' || (follows === '-H' && depth === 0)
    const kind = ((isFollowed ? files.at(path) : undefined) ?? files.entry(path))?.kind ?? ''
    const met: Met = { shown, kind, isPruned: false }
    const judge = () => depth >= expression.minDepth && !expression.hasQuit && expression.holds(met)
    if (!expression.isDepthFirst) judge()
    if (kind === 'dir' && !met.isPruned && depth < expression.maxDepth)
      for (const name of files.list(path)) walk(`${shown}/${name}`, depth + 1)
    if (expression.isDepthFirst) judge()
  }
  if (files.entry(absolute(call, start)) === undefined)
    return complain(call, `find: '${start}': No such file or directory`)
  walk(start, 0)
  const codes = expression.commands.map((argv) => child(call, argv))
  if (codes.some((code) => typeof code !== 'number')) throw new Error('nobody has modelled a find that waits')
  return codes.some((code) => code !== 0) ? 1 : 0
}
