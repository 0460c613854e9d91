// What a test has done to its hosts. Every command for them passes `noteIfFault`, so no stage lists its own faults.
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** An injected fault, its removal, or a command of evha that may stop a node. Times are epoch ms. */
export interface Fault {
  readonly what: string
  readonly fromMs: number
  /** Absent while its command runs. */
  readonly toMs?: number
}

/** The services without which a member cannot work. */
const needed = String.raw`(ev-node|ev-reth|evha-guard-|docker|da\b)`

const faultsInShell = [
  new RegExp(String.raw`\bsystemctl( -\S+)* (stop|start|restart|kill)\b[^;&|\n]* ${needed}`),
  /\bdocker( compose)?( [^;&|\n]*)? (stop|start|restart|kill|pause|unpause|down)\b/,
  /(^|[;&|\n]\s*)(p?kill(?! -0)|reboot)\b/,
  /\bip6?tables\S*( -t \w+)? -[AIDF]\b/,
]

/** A watcher is not among them: it repairs only what a fault has broken. */
const stopsNodes =
  /\b(evha|main\.js) ((migrate|bootstrap|resume|adopt|abort|rollback|recover|restart|replace|repair|drill)\b|check\b.* --fix\b)/

/**
 * Judges the words after `script/hosts`. A slow or late DA is no fault, because a real one is like that on a good day.
 */
export function isFault([verb = '', ...words]: readonly string[]): boolean {
  if (['kill', 'boot', 'cut', 'join', 'far', 'near', 'throttle'].includes(verb)) return true
  const command = words.slice(1).join(' ')
  if (stopsNodes.test(command)) return !command.includes(' --dry-run')
  return verb === 'exec' && faultsInShell.some((fault) => fault.test(command))
}

/** A file, because some benches drive their hosts from several processes. */
const fileIn = (hostsDir: string) => join(hostsDir, 'faults.jsonl')

function noteFault(hostsDir: string, fault: Fault): void {
  // A command may end after its hosts have been removed.
  if (existsSync(hostsDir)) appendFileSync(fileIn(hostsDir), `${JSON.stringify(fault)}\n`)
}

export function noteIfFault(hostsDir: string, words: readonly string[], ended: Promise<unknown>): void {
  if (!isFault(words)) return
  const fault = { what: words.join(' ').slice(0, 200), fromMs: Date.now() }
  noteFault(hostsDir, fault)
  const noteEnd = () => noteFault(hostsDir, { ...fault, toMs: Date.now() })
  ended.then(noteEnd, noteEnd)
}

/** For a fault that needs no command. */
export const noteMoment = (hostsDir: string, what: string): void =>
  noteFault(hostsDir, { what, fromMs: Date.now(), toMs: Date.now() })

/** Lets a host's disk hang, or work again. */
export function setDisk(hostsDir: string, host: string, what: 'freeze' | 'unfreeze'): void {
  const fromMs = Date.now()
  execFileSync('fsfreeze', [`--${what}`, join(hostsDir, 'm', host)])
  noteFault(hostsDir, { what: `${what} ${host}`, fromMs, toMs: Date.now() })
}

export function faultsOf(hostsDir: string): Fault[] {
  const text = existsSync(fileIn(hostsDir)) ? readFileSync(fileIn(hostsDir), 'utf8') : ''
  const noted = text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Fault]))
  return [...new Map(noted.map((one) => [`${one.fromMs} ${one.what}`, one])).values()]
}
