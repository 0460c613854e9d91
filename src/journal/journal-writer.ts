import { closeSync, fstatSync, fsyncSync, ftruncateSync } from 'node:fs'
import { type Advice, advice, cited, thenResume } from '../base/advice.ts'
import { writeAll } from '../base/atomic-write.ts'
import { EvhaError } from '../base/errors.ts'
import { crashPoint } from './crash-point.ts'
import { encodeLine, lineHash } from './line.ts'
import type { JournalContent } from './read-journal.ts'
import type { Entry, JournalRecord, RecordOf } from './record.ts'

export interface WriterOptions {
  /** Epoch ms. */
  readonly now?: () => number
}

/**
 * The open file of a journal. It appends records, removes incomplete lines, and refuses all writes once the disk cannot
 * be trusted.
 */
export class JournalWriter {
  readonly path: string
  readonly records: JournalRecord[]
  readonly lines: string[]
  head: string
  /** Called when one or more records have reached the disk. */
  onAppend: () => void = () => undefined
  readonly #file: number
  readonly #now: () => number
  #bytes: number
  /** A written record is not on the disk yet. */
  #isAhead = false
  /** Why nothing more may be appended. */
  #broken: string | undefined

  constructor(
    path: string,
    file: number,
    begun: Pick<JournalContent, 'records' | 'lines' | 'head' | 'goodBytes'>,
    options: WriterOptions,
  ) {
    this.path = path
    this.#file = file
    this.records = [...begun.records]
    this.lines = [...begun.lines]
    this.head = begun.head
    this.#bytes = begun.goodBytes
    this.#now = options.now ?? Date.now
  }

  append<E extends Entry>(entry: E): RecordOf<E['type']> {
    const written = this.appendWithNext(entry)
    this.#sync()
    this.onAppend()
    return written
  }

  /** Writes the record at once; the next `append` or `close` brings it to the disk. */
  appendWithNext<E extends Entry>(entry: E): RecordOf<E['type']> {
    this.#mustBeWritable()
    const seq = this.records.length
    const line = encodeLine(seq, this.head, new Date(this.#now()).toISOString(), entry)
    crashPoint('journal.before-write')
    this.#write(Buffer.from(`${line}\n`))
    const { sum: _, ...record } = JSON.parse(line) as { sum: string }
    // The record was just made from an Entry of this type.
    const written = record as unknown as RecordOf<E['type']>
    this.records.push(written)
    this.lines.push(line)
    this.head = lineHash(line)
    return written
  }

  /** Removes an incomplete line, or adds the missing newline of the last record. */
  mend(content: JournalContent): void {
    if (content.torn.length > 0) {
      ftruncateSync(this.#file, content.goodBytes)
      fsyncSync(this.#file)
    }
    if (!content.newlineMissing) return
    this.#write(Buffer.from('\n'))
    this.#sync()
  }

  /** Throws EvhaError when the last records cannot be brought to the disk. */
  close(): void {
    if (this.#broken === closed) return
    try {
      if (this.#broken === undefined && this.#isAhead) this.#sync()
    } finally {
      this.#broken = closed
      closeSync(this.#file)
    }
  }

  #write(bytes: Buffer): void {
    try {
      writeAll(this.#file, bytes)
      crashPoint('journal.after-write')
    } catch (cause) {
      this.#takeBack(cause)
      throw cannotWrite(this.path, cause, advice`make room on the disk, ${thenResume}`)
    }
    this.#bytes += bytes.length
    this.#isAhead = true
  }

  #sync(): void {
    try {
      fsyncSync(this.#file)
    } catch (cause) {
      // After a failed fsync the content of the disk is unknown, and a second fsync could succeed without writing it.
      this.#broken = 'the disk did not accept a record'
      throw cannotWrite(this.path, cause, advice`fix the disk, ${thenResume}`)
    }
    this.#isAhead = false
    crashPoint('journal.after-fsync')
  }

  /** An incomplete line must not stay before the next one. */
  #takeBack(cause: unknown): void {
    try {
      ftruncateSync(this.#file, this.#bytes)
      fsyncSync(this.#file)
    } catch {
      this.#broken = `a half-written record could not be taken back after: ${reasonOf(cause)}`
    }
  }

  #mustBeWritable(): void {
    if (this.#broken !== undefined) {
      throw cannotWrite(this.path, this.#broken, advice`continue with ${cited('resume')}`)
    }
    if (fstatSync(this.#file).size === this.#bytes) return
    this.#broken = 'another process wrote to it'
    throw new EvhaError({
      kind: 'contradiction',
      message: `the journal ${this.path} was changed by another process while this process held it`,
      changedAnything: 'unknown',
      retryable: false,
      hint: advice`${cited('lock')} shows the other process of this run; end one of the two`,
    })
  }
}

const closed = 'it is closed'

/** The record was not written, so its effect must not begin. */
export function cannotWrite(path: string, cause: unknown, hint: Advice): EvhaError {
  return new EvhaError(
    {
      kind: 'failed',
      message: `the journal ${path} cannot be written: ${reasonOf(cause)}`,
      changedAnything: 'unknown',
      retryable: true,
      hint,
    },
    { cause },
  )
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
