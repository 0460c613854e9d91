import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from 'node:child_process'
import { mkdirSync, readdirSync, rmdirSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { heldToSchema } from '../json-held.ts'
import { outputOf } from '../output-of.ts'

const root = resolve(import.meta.dirname, '..', '..')
export const entry = join(root, 'dist', 'cli', 'main.js')
const building = join(root, 'node_modules', '.evha-building')
const buildTimeoutMs = 60_000

/** Builds dist when it is missing or older than its sources; parallel callers wait for the first. */
export async function built(): Promise<void> {
  const deadlineMs = Date.now() + buildTimeoutMs
  while (isStale()) {
    try {
      mkdirSync(building)
    } catch {
      if (Date.now() > deadlineMs) throw new Error(`nobody finished the build that holds ${building}`)
      await new Promise((wake) => setTimeout(wake, 100))
      continue
    }
    try {
      execFileSync(process.execPath, [join(root, 'script', 'bundle.mjs')], { timeout: buildTimeoutMs })
    } finally {
      rmdirSync(building)
    }
  }
}

function isStale(): boolean {
  const builtMs = statSync(entry, { throwIfNoEntry: false })?.mtimeMs ?? 0
  return [join(root, 'src'), join(root, 'lab')].some((top) =>
    readdirSync(top, { recursive: true, encoding: 'utf8' }).some(
      (name) => /\.\w+$/.test(name) && statSync(join(top, name)).mtimeMs > builtMs,
    ),
  )
}

export interface Ended {
  readonly exitCode: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Runs the real binary without a terminal; `stdin` is piped into it. */
export async function evha(
  args: readonly string[],
  options: {
    readonly stdin?: string
    readonly env?: Readonly<Record<string, string>>
    /** Closes both outputs before evha can write. */
    readonly unread?: boolean
  } = {},
): Promise<Ended> {
  const child: ChildProcessWithoutNullStreams = spawn(process.execPath, [entry, ...args], {
    env: { ...process.env, ...options.env },
    timeout: 200_000,
    killSignal: 'SIGKILL',
  })
  if (options.unread === true) {
    child.stdout.destroy()
    child.stderr.destroy()
  }
  child.stdin.on('error', () => undefined).end(options.stdin ?? '')
  const { code: exitCode, stdout, stderr } = await outputOf(child)
  heldToSchema(args, stdout)
  return { exitCode, stdout, stderr }
}
