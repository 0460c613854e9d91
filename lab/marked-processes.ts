import { readdirSync, readFileSync } from 'node:fs'

/**
 * Processes with a lab's mark in their environment: its socket, and optionally the name of a host. So the lab finds
 * exactly the processes that it started, also detached ones.
 */
export const processesMarked = (socket: string, host?: string): number[] =>
  processesWith([`EVHA_LAB_SOCKET=${socket}`, ...(host === undefined ? [] : [`EVHA_LAB_HOST=${host}`])])

/** Processes with all these `NAME=value` in their environment. */
export function processesWith(marks: readonly string[]): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .map(Number)
    .filter((pid) => {
      const env = environmentOf(pid)
      return marks.every((mark) => env.includes(mark))
    })
}

function environmentOf(pid: number): string[] {
  try {
    return readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0')
  } catch {
    return []
  }
}

export function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The process had ended already.
  }
}
