import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hostFiles, type LabInfo } from '../../lab/layout.ts'
import { leaseSeconds } from '../../src/journal/lease/standing.ts'

/**
 * Ends the wait of another workstation for a silent holder on every host at once, because thousands of cells would wait
 * for hours. The holder's commands on the hosts have as little time to end as with a resume.
 */
export function passLease({ hosts }: LabInfo): void {
  for (const { dir } of hosts) {
    const alive = join(hostFiles(dir).evha, 'lease', 'alive')
    const [boot = '', heard = ''] = textIn(alive).split(/\s/)
    if (boot === '' || boot === 'released') continue
    writeFileSync(alive, `${boot} ${Math.max(0, Number(heard) - leaseSeconds - 1)}\n`)
  }
}

/** Before another command the hosts' clocks are right again. */
export function setClocksRight({ hosts }: LabInfo): void {
  for (const { dir } of hosts) rmSync(join(hostFiles(dir).bin, 'date'), { force: true })
}

function textIn(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
