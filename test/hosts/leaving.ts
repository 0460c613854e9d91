// Hosts leave a chain in each of the three ways, and its users sit through ten drills in between.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect } from 'vitest'
import { writes } from '../fixes.ts'
import { makesBlocks } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { expectReport, goesAlone, migrates, toFinishGate } from '../site/operator.ts'
import { onAll, runOnHost } from '../site/site.ts'
import { withOnly } from '../some-nodes.ts'
import { signer } from './fixes/acts.ts'
import { passphrase } from './found-chain.ts'
import { type Hosts, homeOf, hostsDir } from './hosts.ts'
import { unnoticed, withRoute } from './users.ts'

const first = (hosts: Hosts) => withOnly(hosts, 'node-1', 'node-2', 'node-3')
const second = (hosts: Hosts) => withOnly(hosts, 'node-1', 'node-2', 'node-4')

/** The files of these hosts that have the chain's key or its passphrase in them, under whatever name. */
async function copiesOn(hosts: Hosts, ...names: string[]): Promise<string[]> {
  const key = JSON.parse((await runOnHost(hosts, 'node-1', `cat ${signer}`)).stdout).priv_key_encrypted
  const phrase = (await runOnHost(hosts, 'node-1', `cat ${passphrase}`)).stdout.trim()
  // A host is a layer over this machine's own files, so all that it has written to its disk is in that layer.
  const search = (places: string) =>
    `find ${places} -xdev -type f -size -20M -exec grep -lF -e '${key}' -e '${phrase}' {} + 2>/dev/null; :`
  const found: string[] = []
  for (const name of names) {
    const onDisk = execFileSync('sh', { cwd: join(hostsDir, 'm', name, 'upper'), input: search('.') })
    const inMemory = await runOnHost(hosts, name, 'sh', search('/run /dev/shm'))
    for (const path of `${onDisk}${inMemory.stdout}`.match(/\/.+/g) ?? []) found.push(`${name} ${path}`)
  }
  return found
}

const onMember = (name: string) =>
  expect.arrayContaining([`${name} ${homeOf(name)}/config/signer.json`, `${name} ${passphrase}`])

export function leaving(stage: Stage<Hosts>): void {
  stage('after a rollback the peers have neither key nor passphrase', async (hosts) => {
    await onAll({ ...hosts, names: hosts.names.slice(1) }, `rm ${passphrase}`)
    await writes({ 'copy.passphrase': true })(hosts, '')
    await migrates(first(hosts), 'migrate RUNBOOK', toFinishGate)
    expect(await copiesOn(hosts, 'node-2')).toEqual(onMember('node-2'))
    await goesAlone(first(hosts), 'rollback', 'rollback')
    expect(await copiesOn(hosts, 'node-2', 'node-3')).toEqual([])
  })

  stage('the sequencer becomes a cluster behind a proxy', async (hosts) => {
    await migrates(first(hosts))
    await withRoute(hosts, first(hosts).runbook)
  })

  stage('ten drills with the defaults lose and repeat no transaction', async (hosts) => {
    const three = first(hosts)
    const drills = async () => {
      for (let round = 0; round < 10; round++)
        expect((await expectReport(three, 0, 'drill RUNBOOK', 'drill')).rounds).toMatchObject([
          { ok: true, led: true },
        ])
    }
    await unnoticed(three, drills, 10)
  })

  stage('nor has a member that is replaced', async (hosts) => {
    expect(await copiesOn(hosts, 'node-3')).toEqual(onMember('node-3'))
    await runOnHost(hosts, 'node-3', 'systemctl disable -q --now ev-node')
    await expectReport(second(hosts), 0, 'replace RUNBOOK', 'replace')
    expect(await copiesOn(hosts, 'node-3')).toEqual([])
  })

  stage('nor have the members that a recovery retires', async (hosts) => {
    expect(await copiesOn(hosts, 'node-4')).toEqual(onMember('node-4'))
    await goesAlone(second(hosts), 'recover RUNBOOK', 'recover')
    await makesBlocks(hosts, 'node-1')
    expect(await copiesOn(hosts, 'node-2', 'node-3', 'node-4')).toEqual([])
  })
}
