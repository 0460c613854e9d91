// What the guards of test hosts did, by the hosts' journals.
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { outputOf } from '../output-of.ts'

const phrases = {
  restart: /The guard (ends|has killed) the process/,
  'hand-over': /gives the lead to/,
  submission: /has published them again|could not publish it again/,
  /** The node's own line. It is no action, but a cause of some. */
  'lost lead': /leader lock lost/,
}

export interface Event {
  readonly kind: keyof typeof phrases
  readonly host: string
  /** Epoch ms. */
  readonly atMs: number
  readonly said: string
}

/** One hand-over or lost lead may be told in several lines. */
const sameWithinMs = 5_000

/** Reads the output of `journalctl -o short-unix`. */
export function eventsIn(host: string, journal: string): Event[] {
  const events: Event[] = []
  for (const [, seconds, said = ''] of journal.matchAll(/^(\d+\.\d+) \S+ \S+: (.*)$/gm)) {
    const kind = (Object.keys(phrases) as Event['kind'][]).find((one) => phrases[one].test(said))
    if (kind === undefined) continue
    const atMs = Math.floor(Number(seconds) * 1_000)
    const isToldAgain =
      (kind === 'hand-over' || kind === 'lost lead') &&
      events.some((one) => one.kind === kind && atMs - one.atMs < sameWithinMs)
    if (!isToldAgain) events.push({ kind, host, atMs, said: said.replace(/^evha: /, '') })
  }
  return events
}

const firstLine = 'Journal started'

/**
 * Reads the journals from the hosts' disks, so a host may be off or cut off. It remembers what it has read, because a
 * power cut takes a journal's last lines.
 */
export class GuardJournals {
  readonly #dir: string
  readonly #lines: ReadonlyMap<string, Set<string>>

  constructor({ dir, names }: { readonly dir: string; readonly names: readonly string[] }) {
    this.#dir = dir
    this.#lines = new Map(names.map((host) => [host, new Set()]))
  }

  /** All events so far, oldest first. Throws when it has not read a host's journal from its beginning. */
  async events(): Promise<Event[]> {
    const events = await Promise.all([...this.#lines].map(([host, lines]) => this.#read(host, lines)))
    return events.flat().sort((one, other) => one.atMs - other.atMs)
  }

  /** The same without the nodes' own lines. */
  async actions(): Promise<Event[]> {
    return (await this.events()).filter(({ kind }) => kind !== 'lost lead')
  }

  async #read(host: string, lines: Set<string>): Promise<Event[]> {
    const directory = join(this.#dir, 'm', host, 'root/var/log/journal')
    const wanted = `^evha: |^${firstLine}|${phrases['lost lead'].source}`
    const words = ['--directory', directory, '--all', '--output=short-unix', '--grep', wanted]
    // The exit code does not count, because a power cut may leave a file with a broken end.
    const { stdout, stderr } = await outputOf(spawn('journalctl', words), { timeoutMs: 120_000 })
    for (const line of stdout.split('\n')) lines.add(line)
    const journal = [...lines].join('\n')
    if (!journal.includes(firstLine)) throw new Error(`the journal of ${host} cannot be read: ${stderr}`)
    return eventsIn(host, journal)
  }
}
