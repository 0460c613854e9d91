import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import type { Lab } from './lab.ts'

export const clientUnit = 'ev-reth.service'

/** More blocks than a member may have to replay, so a client without them is worth a copy. */
const worthCopying = 25

export async function ask(url: string, method: string, ...params: unknown[]): Promise<unknown> {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(url, { method: 'POST', headers, body })
  return ((await response.json()) as { result: unknown }).result
}

const clientHead = async (url: string) => Number(await ask(url, 'eth_blockNumber'))

/** `systemctl start` returns before the client listens. */
export async function clientAnswers(lab: Lab, name: string): Promise<void> {
  const url =
    lab.hosts.find((host) => host.name === name)?.execution?.ethUrl ?? expect.fail(`${name}: no client`)
  await expect.poll(() => clientHead(url), { timeout: 60_000 }).toBeGreaterThanOrEqual(0)
}

/**
 * Copies a client's data as an operator does without disk snapshots: client and node are stopped for it. Returns the
 * copy's path.
 */
export async function copyAtRest(lab: Lab): Promise<string> {
  const [source] = lab.hosts
  const { name = '', execution } = source ?? {}
  const url = execution?.ethUrl ?? ''
  const comesTo = async (height: number) => {
    while ((await clientHead(url).catch(() => -1)) < height) await sleep(200)
  }
  await comesTo(worthCopying)
  const to = join(lab.root, name, 'srv', 'client-at-rest')
  const made = await lab.on(
    name,
    `set -e
systemctl stop ev-node.service
systemctl stop ${clientUnit}
mkdir -p srv
cp -a ${execution?.dataDir} ${to}
systemctl start ${clientUnit}`,
  )
  expect(made.code, made.stderr).toBe(0)
  // A node exits when its client does not answer yet.
  await clientAnswers(lab, name)
  const height = await clientHead(url)
  expect((await lab.on(name, 'systemctl start ev-node.service')).code).toBe(0)
  await comesTo(height + 2)
  return to
}

/** Writes into the runbook that the clients of the peers get this copy. */
export function wantCopy(lab: Lab, copyFrom: string): void {
  let text = readFileSync(lab.runbook, 'utf8')
  for (const { execution } of lab.hosts) {
    const line = `jwtSecretFile: ${JSON.stringify(execution?.jwtSecretFile)}\n`
    text = text.replace(line, `${line}      dataDir: ${execution?.dataDir}\n`)
  }
  const all = `execution:\n  warmUp: copy\n  unit: ${clientUnit}\n  copyFrom: ${copyFrom}\n`
  writeFileSync(lab.runbook, `${text}${all}`)
}
