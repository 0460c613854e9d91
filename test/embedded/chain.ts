// What the old sequencer of a lab does, seen from outside evha by the blocks that it signs.
import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { signedHeaders } from '../lab/witness.ts'
import { type Ended, outputOf } from '../output-of.ts'
import { confirm, does, evhaTimeoutMs, type Lab, pause } from './lab.ts'

const lookMs = 50

/** The last height that a host has signed; 0 before the first. */
export function lastSigned(lab: Lab, host = 'node-1'): number {
  return Math.max(0, ...signedHeaders(lab.root).flatMap((one) => (one.host === host ? [one.height] : [])))
}

/** Waits until the host signs a new block. Returns how long that took, in ms, or null when it did not. */
export const nextBlockOf = (lab: Lab, host: string, withinMs: number): Promise<number | null> =>
  nextAbove(() => lastSigned(lab, host), withinMs)

/** The same for the chain and any signer, because chance decides which member leads. */
export const nextBlock = (lab: Lab, withinMs: number): Promise<number | null> =>
  nextAbove(() => Math.max(...lab.hosts.map(({ name }) => lastSigned(lab, name))), withinMs)

/** Proves that a rollback reached its end: node-1 signs the next block alone, and no height was signed twice. */
export async function goesOnAlone(lab: Lab, back: Ended): Promise<void> {
  expect(back.code, back.stderr).toBe(5)
  expect(JSON.parse(back.stdout)).toMatchObject({ outcome: 'rolledBack' })
  expect(await nextBlockOf(lab, 'node-1', 30_000)).not.toBeNull()
  expect(lab.signedTwice()).toEqual([])
}

async function nextAbove(height: () => number, withinMs: number): Promise<number | null> {
  const startedMs = performance.now()
  const before = height()
  while (height() <= before) {
    if (performance.now() - startedMs > withinMs) return null
    await pause(lookMs)
  }
  return Math.round(performance.now() - startedMs)
}

/** Changes the runbook's window settings, so that a test need not wait for the defaults. */
export function setWindow(lab: Lab, window: Readonly<Record<string, number>>): void {
  const text = readFileSync(lab.runbook, 'utf8')
  const lines = Object.entries(window).map(([key, value]) => `  ${key}: ${value}\n`)
  const without = Object.keys(window).reduce(
    (rest, key) => rest.replace(new RegExp(`^  ${key}: .*\\n`, 'm'), ''),
    text,
  )
  writeFileSync(
    lab.runbook,
    without.replace(/^window:\n/m, (line) => `${line}${lines.join('')}`),
  )
}

/** The built evha, which kills itself with SIGKILL at a named place. */
export function killedAt(place: string, lab: Lab, ...args: string[]): Promise<Ended> {
  const main = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'main.js')
  const all = [...args, '--json', '--state-dir', lab.stateDir, ...confirm(lab, 'cutover', 'commit')]
  return outputOf(
    spawn(process.execPath, [main, ...all], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, EVHA_CRASH_AT: place },
    }),
    { timeoutMs: evhaTimeoutMs },
  )
}

/** The properties of a host's unit as systemd shows them: `PROPERTY=VALUE` lines. */
export const shownOf = async (lab: Lab, host: string, properties: string, unit = 'ev-node.service') =>
  (await lab.on(host, `systemctl show ${unit} --property=${properties}`)).stdout

/** Two blocks a second, for tests in which a busy machine would not keep up with ten. */
export async function slowDown(lab: Lab): Promise<void> {
  await does(
    lab,
    'node-1',
    `sed -i 's/block_time 100ms/block_time 500ms/' etc/systemd/system/ev-node.service
systemctl daemon-reload; systemctl restart ev-node.service`,
  )
  if ((await nextBlock(lab, 60_000)) === null) throw new Error('the slower chain makes no block')
}
