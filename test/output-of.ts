import type { ChildProcess } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

export interface Ended {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

interface Limit {
  /** The command as a reader of the failure would type it. */
  readonly says?: string
  /** A command that takes longer is killed, and its promise rejects with the output so far. */
  readonly timeoutMs?: number
}

const printedMax = 4_000
const atWork = new Set<() => string>()

/** The state of each thread, and where the kernel has it wait. That tells a stopped process from a stuck disk or a deadlock. */
function threadsOf({ pid }: ChildProcess): string {
  const read = (thread: string, file: string) => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8')
  try {
    return readdirSync(`/proc/${pid}/task`)
      .map((thread) => `${/^State:\s*(\S)/m.exec(read(thread, 'status'))?.[1]} ${read(thread, 'wchan')}`)
      .join(', ')
  } catch {
    return 'ended'
  }
}

/**
 * The whole output of a process, and how it ended. Rejects when the process cannot start or takes too long, with the
 * command and its last output.
 */
export function outputOf(child: ChildProcess, { says, timeoutMs }: Limit = {}): Promise<Ended> {
  const begunMs = performance.now()
  let stdout = ''
  let stderr = ''
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    stdout += text
  })
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    stderr += text
  })
  const told = () => {
    const seconds = ((performance.now() - begunMs) / 1_000).toFixed(1)
    const printed = `${stdout.slice(-printedMax)}\n${stderr.slice(-printedMax)}`.trim()
    return `${says ?? child.spawnargs.join(' ')} (${seconds} s) had printed: ${printed || 'nothing'}`
  }
  atWork.add(told)
  let timer: NodeJS.Timeout | undefined
  return new Promise<Ended>((done, fail) => {
    child.once('error', fail)
    child.once('close', (code) => done({ code, stdout, stderr }))
    if (timeoutMs === undefined) return
    timer = setTimeout(() => {
      fail(new Error(`killed, it took too long (threads: ${threadsOf(child)}): ${told()}`))
      child.kill('SIGKILL')
    }, timeoutMs)
  }).finally(() => {
    clearTimeout(timer)
    atWork.delete(told)
  })
}

/** The running commands with their output so far: the things that a test waited for when it ran out of time. */
export const commandsAtWork = (): string[] => [...atWork].map((told) => told())
