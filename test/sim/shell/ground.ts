import type { Shell } from './run.ts'
import type { Soon } from './soon.ts'
import type { Node } from './tree.ts'

/** A destination for a command's output. */
export interface Out {
  write(text: string): void
}

export class Text implements Out {
  text = ''
  write(text: string): void {
    this.text += text
  }
}

/** An open file of a descriptor above 2; locks belong to it. */
export interface OpenFile {
  readonly path: string
}

/** A command in the background. */
export interface Job {
  /** Null while it runs. */
  code: number | null
}

export interface Io {
  /** The rest of the input, and its file, if it comes from one. */
  stdin: { text: string; path?: string }
  out: Out
  err: Out
  files: Map<number, OpenFile>
}

/** The shell's environment: files and programs of a simulated host. */
export interface Ground {
  readText(path: string): string | null
  writeText(path: string, text: string, append: boolean): boolean
  isDirectory(path: string): boolean
  /** The paths that match an absolute pattern, sorted. */
  paths(glob: string): readonly string[]
  /** Runs a program by name; throws for one without a model. `shell` is its parent process. */
  run(shell: Shell, argv: readonly string[], io: Io): Soon<number>
  /** Called between two commands, where a host may go down or a script may be stopped. Throws in that case. */
  border(): void
  /** Starts a command in the background. */
  background(shell: Shell, body: Node, io: Io): Job
  /** A descriptor was closed, so its lock is released. */
  closedFile(shell: Shell, path: string): void
  /** A function of a script with a model of its own; null for all others. */
  native(shell: Shell, name: string, args: readonly string[], io: Io): number | null
  /** The process has ended, so its locks are released. */
  closed(shell: Shell): void
}
