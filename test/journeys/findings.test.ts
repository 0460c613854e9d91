// Faults on real hosts: each gives one sentence with its cure and the right exit code, and nothing is changed.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { recipe } from '../documented.ts'
import { tries } from '../fixes.ts'
import { contentsOf } from '../hosts/files.ts'
import { peerRounds } from '../hosts/fixes/peers.ts'
import { sequencerRounds } from '../hosts/fixes/sequencer.ts'
import { addressOf, type Hosts, hostsDir, run, script } from '../hosts/hosts.ts'
import { adoptByUnit, checked } from '../hosts/without-unit.ts'
import { type Alone, alone, noSudo, rounds, type World } from '../hosts/worlds.ts'
import { journey } from '../site/journey.ts'
import { expectExit } from '../site/operator.ts'
import { onHosts } from '../site/set-ups.ts'
import { onAll, runOnHost } from '../site/site.ts'

journey('findings', { setUps: { units: onHosts(3) }, without: ['Raft log'] }, (stage) => {
  let files: Readonly<Record<string, string>>

  stage("the manual's checks find no blocker, and no host can set this machine's clock", async (hosts) => {
    // CAP_SYS_TIME is 25 in linux/capability.h.
    for (const bounds of await onAll(hosts, "sed -n 's/^CapBnd:[[:space:]]*//p' /proc/1/status"))
      expect((BigInt(`0x${bounds.trim()}`) >> 25n) & 1n).toBe(0n)
    files = contentsOf(hosts)
    expect((await expectExit(hosts, 0, recipe('evha check RUNBOOK --fix'))).said).toContain('No blockers')
  })

  for (const [name, round] of Object.entries(rounds))
    stage(`one check names many faults of the hosts, and their cures work: ${name}`, (hosts) =>
      toldTogether(hosts, name, round),
    )

  stage('a fault that hides the chain gets one sentence, and no check has changed a file', async (hosts) => {
    for (const one of alone) await toldAlone(hosts, one)
    await twoNames(hosts)
    expect(contentsOf(hosts)).toEqual(files)
  })

  for (const [name, round] of Object.entries({ ...peerRounds, ...sequencerRounds }))
    stage(`each printed fix removes its finding: ${name}`, (hosts) => tries(hosts, round))

  stage('behind NAT init takes the address that the host has, and check blames no port', behindNat)
  stage('a process without a unit gets the unit that check writes', adoptByUnit)
  stage('three hosts are out of reach, each in another way', closedDoors, 'no finality')
})

/** Breaks the hosts, carries out each cure that check prints, and checks again. */
async function toldTogether(hosts: Hosts, name: string, round: readonly World[]): Promise<void> {
  await typedEverywhere(
    hosts,
    round.map(({ host, breaks }) => [host, breaks]),
  )
  const told = await hosts.evha('check', hosts.runbook, '--json')
  expect(told.code, `${name}: ${told.stdout}${told.stderr}`).toBe(
    round.some(({ level }) => level === 'blocks') ? 3 : 0,
  )
  for (const world of round) {
    const found = findingsOf(world, told.stdout)
    expect(found.length, `${world.world}: ${told.stdout}`).toBeGreaterThan(0)
    for (const one of found) expect(one.cure, world.world).toMatch(world.cure)
  }
  const back = round.toReversed()
  await typedEverywhere(
    hosts,
    back.flatMap((world) => curesOf(world, told.stdout).map((command) => [world.host, command] as const)),
  )
  const cured = await hosts.evha('check', hosts.runbook, '--json')
  expect(cured.code, `${name}: ${cured.stdout}`).toBe(0)
  expect(round.flatMap((world) => (world.mayStay ? [] : findingsOf(world, cured.stdout)))).toEqual([])
  await typedEverywhere(
    hosts,
    back.filter(({ types }) => types !== undefined).map(({ host, mends }) => [host, mends]),
  )
}

const findingsOf = ({ host, level, says }: World, printed: string) =>
  (JSON.parse(printed) as CheckReport).findings.filter(
    (one) => one.host === host && one.level === level && says.test(one.what),
  )

function curesOf(world: World, printed: string): string[] {
  const { types, mends } = world
  if (types === undefined) return [mends]
  return findingsOf(world, printed).map(
    ({ cure }) => types.exec(cure)?.[0] ?? expect.fail(`${world.world}: no command to type in: ${cure}`),
  )
}

/** Runs commands on all hosts at once, in order on each. */
async function typedEverywhere(
  hosts: Hosts,
  commands: readonly (readonly [host: string, command: string])[],
): Promise<void> {
  const of = (name: string) => commands.filter(([host]) => host === name)
  await Promise.all(
    hosts.names
      .filter((name) => of(name).length > 0)
      .map((name) =>
        runOnHost(
          hosts,
          name,
          of(name)
            .map(([, command]) => `{ ${command}\n} || exit 1`)
            .join('\n'),
        ),
      ),
  )
}

async function toldAlone(
  hosts: Hosts,
  { world, host, breaks, mends, code, says, cure }: Alone,
): Promise<void> {
  await runOnHost(hosts, host, breaks)
  const told = await checked(hosts)
  await runOnHost(hosts, host, mends)
  expect(told.code, `${world}: ${told.text}`).toBe(code)
  expect(told.text, world).toMatch(says)
  expect(told.text, world).toMatch(cure)
  expect(told.text, world).not.toMatch(/ at .*\.js:\d+|MaxListeners/)
}

/** One host with two names in the runbook: the second login is another address of node-2. */
async function twoNames(hosts: Hosts): Promise<void> {
  const alias = '10.78.0.99'
  await runOnHost(hosts, 'node-2', `ip addr add ${alias}/24 dev host0`)
  const knownHosts = join(hosts.stateDir, 'known_hosts')
  const known = readFileSync(`${hostsDir}/known_hosts`, 'utf8')
  writeFileSync(
    knownHosts,
    `${known}${known
      .split('\n')
      .find((line) => line.startsWith(addressOf('node-2')))
      ?.replace(/^\S+/, alias)}\n`,
  )
  const text = readFileSync(hosts.runbook, 'utf8').replaceAll(`${hostsDir}/known_hosts`, knownHosts)
  const twice = text.replace(`host: "${addressOf('node-3')}"`, `host: "${alias}"`)
  expect(twice).not.toBe(text)
  const other = join(hosts.stateDir, 'two.yaml')
  writeFileSync(other, twice)
  const told = await hosts.evha('check', other)
  await runOnHost(hosts, 'node-2', `ip addr del ${alias}/24 dev host0`)
  expect(told.code, told.stderr).toBe(3)
  expect(told.stdout).toMatch(/it is the same host as node-2, with the same home/)
}

/** The workstation reaches node-3 at an address that no interface has. */
async function behindNat(hosts: Hosts): Promise<void> {
  const [outside, own] = ['10.78.0.98', addressOf('node-3')]
  const rule = `iptables -t nat -A OUTPUT -d ${outside} -j DNAT --to-destination ${own}`
  expect(await run(script, ['within', ...rule.split(' ')]).ended).toMatchObject({ code: 0 })
  const knownHosts = join(hosts.stateDir, 'known_hosts')
  writeFileSync(knownHosts, readFileSync(`${hostsDir}/known_hosts`, 'utf8').replaceAll(own, outside))
  const init = (first: string, out: string, named = '') =>
    `init ${first} root@${addressOf('node-1')} --peer ops@${addressOf('node-2')} --peer root@${outside}${named} --identity ${hostsDir}/operator_key --known-hosts ${knownHosts} --out ${out}`
  const [live, fresh] = [join(hosts.stateDir, 'nat.yaml'), join(hosts.stateDir, 'nat-new.yaml')]
  expect((await expectExit(hosts, 2, init('--source', live, `=${outside}`))).said).toContain(
    `root@${outside}=${own}`,
  )
  await expectExit(hosts, 0, init('--source', live))
  await expectExit(
    hosts,
    0,
    init('--new --chain new --binary /opt/testapp --da http://127.0.0.1:7980 --peer', fresh),
  )
  for (const file of [live, fresh])
    expect(loadRunbook(file).nodes[2]).toMatchObject({ ssh: { host: outside }, address: own })
  const proxy = 'traffic: { port: 9090, listen: 9190, proxies: [{ name: node-2 }] }'
  writeFileSync(live, `${readFileSync(live, 'utf8').replaceAll(own, outside)}${proxy}\n`)
  const { findings } = JSON.parse((await expectExit(hosts, 3, `check ${live} --json`)).stdout) as CheckReport
  expect(findings.filter(({ level }) => level === 'blocks')).toMatchObject([
    { id: 'address-not-on-host', host: 'node-3', cure: expect.stringContaining(`${own} (host0)`) },
  ])
}

/** A host without a cable, one whose login has no rights, and one that accepts the connection but does not answer. */
async function closedDoors(hosts: Hosts): Promise<void> {
  await hosts.fault('cut', 'node-1')
  await runOnHost(hosts, 'node-2', noSudo.breaks)
  await runOnHost(hosts, 'node-3', 'systemctl kill --kill-whom=main --signal=STOP ssh')
  const told = await hosts.evha('check', hosts.runbook, '--json')
  expect(told.code, told.stderr).toBe(3)
  const unreached = (host: string) => ({
    host,
    level: 'blocks',
    what: expect.stringMatching(new RegExp(`^${host} .*cannot be reached`)),
    cure: expect.stringContaining('its address in the runbook is right, and try: ssh'),
  })
  expect(JSON.parse(told.stdout)).toMatchObject({ state: 'unknown' })
  expect((JSON.parse(told.stdout) as CheckReport).findings).toMatchObject([
    unreached('node-1'),
    {
      host: 'node-2',
      level: 'blocks',
      what: expect.stringContaining('sudo does not run commands for ops without a password'),
      cure: expect.stringContaining(
        "echo 'ops ALL=(root) NOPASSWD: ALL' > /etc/sudoers.d/evha && chmod 440 /etc/sudoers.d/evha",
      ),
    },
    unreached('node-3'),
  ])
}
