import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { changes, script } from '../../src/base/command.ts'
import { leaseDir, readLease, releaseLease, renewLease } from '../../src/journal/lease/commands.ts'
import { Lease, type LeaseRequest } from '../../src/journal/lease/lease.ts'
import { type LeaseOn, type LeasePlace, readLeases, standingOf } from '../../src/journal/lease/standing.ts'
import { realTime, type Time } from '../../src/journal/time.ts'
import type { Remote } from '../../src/remote/remote.ts'
import { type LeaseCheck, newLeaseCheck, underLease } from '../../src/remote/under-lease.ts'
import { realClock } from '../../src/run/clock.ts'
import { Heartbeat } from '../../src/run/window/heartbeat.ts'
import { type LocalHost, localHosts } from './local-host.ts'

const run = 'lab-chain-20260131T120000-a1b2'
const dirOn = ({ evha }: LocalHost) => leaseDir({ evha })
const placesOf = (hosts: readonly LocalHost[]) =>
  hosts.map((host) => ({ remote: host.remote, dir: dirOn(host) }))

/** A workstation: its lease, and its lease-checked connections. */
function workstation(hosts: readonly LocalHost[]) {
  const leaseCheck = newLeaseCheck()
  const lease = new Lease(placesOf(hosts), Math.floor(hosts.length / 2) + 1, leaseCheck)
  return { leaseCheck, lease, doors: hosts.map((host) => underLease(host.remote, dirOn(host), leaseCheck)) }
}

/** The holder's heartbeat, as in a run. */
const heartbeat = ({ lease, doors }: ReturnType<typeof workstation>, hosts: readonly LocalHost[]) =>
  new Heartbeat(
    hosts.map((host, i) => ({ remote: doors[i] as Remote, command: renewLease(dirOn(host)) })),
    {
      clock: realClock,
      everyMs: 500,
      heard: (host, answer) => lease.heard(host, answer),
      silent: () => undefined,
    },
  )

const wanted = (by: string, more: Partial<LeaseRequest> = {}): LeaseRequest => ({
  run,
  by,
  holder: `of-${by}`,
  dead: [],
  waiting: () => undefined,
  ...more,
})

/** Makes these hosts believe that they heard nothing for this many seconds. */
function silentFor(hosts: readonly LocalHost[], seconds: number): void {
  for (const host of hosts) {
    const file = join(dirOn(host), 'alive')
    const [boot = '', heard = '0'] = readFileSync(file, 'utf8').trim().split(' ')
    writeFileSync(file, `${boot} ${Number(heard) - seconds}\n`)
  }
}

const write = (path: string, text: string) =>
  changes(`write ${text}`, script('printf "%s\\n" "$2" >> "$1"', path, text))

test('after a majority has named the holder of the chain, a silent host is not awaited', async () => {
  const hosts = localHosts(3)
  const [, , silent] = placesOf(hosts) as [LeasePlace, LeasePlace, LeasePlace]
  await workstation(hosts).lease.take(wanted('a@one'))
  silent.remote.run = () => new Promise(() => undefined)
  const due: (() => void)[] = []
  const enough = {
    isEnough: (said: readonly LeaseOn[]) => said.filter(({ seen }) => seen !== null).length >= 2,
    time: {
      after: (_: number, run: () => void) => {
        due.push(run)
        return () => undefined
      },
    },
  }
  const reading = readLeases([...placesOf(hosts).slice(0, 2), silent], undefined, enough)
  await expect.poll(() => due, { timeout: 30_000 }).toHaveLength(1)
  due[0]?.()
  const seen = await reading
  expect(standingOf(seen)?.holder).toMatchObject({ epoch: 1, by: 'a@one' })
  expect(seen[2]).toEqual({ host: 'node-3', seen: null, why: 'node-3: no answer within 1 s of the others' })
})

test('the epoch rises with each hold, on a majority; the holder, its workstation and its start can be read', async () => {
  const hosts = localHosts(3)
  const [, , third] = hosts as [LocalHost, LocalHost, LocalHost]
  const one = workstation(hosts)
  expect(standingOf(await readLeases(placesOf(hosts)))).toBeNull()
  expect(await one.lease.take(wanted('a@one'))).toMatchObject({ epoch: 1 })
  await one.lease.end()
  third.down = true
  const two = workstation(hosts)
  expect(await two.lease.take(wanted('b@two'))).toMatchObject({ epoch: 2 })
  third.down = false
  const standing = standingOf(await readLeases(placesOf(hosts)))
  expect(standing).toMatchObject({
    holder: { epoch: 2, by: 'b@two', run, holder: 'of-b@two' },
    released: false,
  })
  expect(standing?.silentSeconds).toBeLessThan(10)
})

test('a living holder is not replaced; a dead one of the same workstation is at once, and a silent one after its time', async () => {
  const hosts = localHosts(3)
  const one = workstation(hosts)
  await one.lease.take(wanted('a@one'))
  const beat = heartbeat(one, hosts)
  const two = workstation(hosts)
  await expect(two.lease.take(wanted('b@two'))).rejects.toMatchObject({
    kind: 'locked',
    message: expect.stringMatching(/a@one holds the run lab-chain-.* since 20.*epoch 1, and is still active/),
  })
  await beat.stop()
  expect(await two.lease.take(wanted('a@one', { holder: 'again', dead: ['of-a@one'] }))).toMatchObject({
    epoch: 2,
  })
  silentFor(hosts, 60)
  const three = workstation(hosts)
  expect(await three.lease.take(wanted('c@three'))).toMatchObject({ epoch: 3 })
})

test('evha does not wait for a holder with a fresh heartbeat at every look, though it never sees it silent', async () => {
  const hosts = localHosts(3)
  const one = workstation(hosts)
  await one.lease.take(wanted('a@one'))
  let looks = 0
  const time: Time = {
    ...realTime,
    // A fresh heartbeat at every look: 0 s of silence.
    sleep: async (ms, signal) => {
      looks += 1
      await realTime.sleep(looks < 20 ? ms : 60_000, signal)
      await Promise.all(hosts.map((host, i) => (one.doors[i] as Remote).run(renewLease(dirOn(host)))))
    },
  }
  await expect(
    new Lease(placesOf(hosts), 2, newLeaseCheck(), time).take(wanted('b@two')),
  ).rejects.toMatchObject({
    kind: 'locked',
    message: expect.stringContaining('a@one holds the run'),
  })
})

test('a silent holder is replaced after its time', async () => {
  const hosts = localHosts(3)
  await workstation(hosts).lease.take(wanted('a@one'))
  silentFor(hosts, 12)
  const waits: number[] = []
  const two = workstation(hosts)
  await two.lease.take(wanted('b@two', { waiting: (_, seconds) => void waits.push(seconds) }))
  expect(waits).toHaveLength(1)
  expect(waits[0]).toBeLessThanOrEqual(4)
})

test('without a majority there is no lease; another run that has claimed the chain prevents it too', async () => {
  const hosts = localHosts(3)
  const [one, two] = hosts as [LocalHost, LocalHost]
  one.down = true
  two.down = true
  await expect(workstation(hosts).lease.take(wanted('a@one'))).rejects.toMatchObject({ kind: 'unreachable' })
  one.down = false
  two.down = false
  await workstation(hosts).lease.take(wanted('a@one', { run: 'other-run' }))
  silentFor(hosts, 60)
  writeFileSync(join(one.evha, 'claim'), 'other-run a@one 2026-01-31T12:00:00Z\n')
  await expect(workstation(hosts).lease.take(wanted('b@two'))).rejects.toMatchObject({
    kind: 'locked',
    message: expect.stringContaining('node-1 is claimed by the run other-run'),
  })
  rmSync(join(one.evha, 'claim'))
  // That run has finished since, and the chain is a cluster, so nothing of this run may begin there.
  writeFileSync(join(one.evha, 'decision'), 'committed other-run 1 4\n')
  await expect(workstation(hosts).lease.take(wanted('b@two'))).rejects.toMatchObject({
    kind: 'blocked',
    message: 'node-1: the run other-run has already taken this chain to a cluster',
  })
  writeFileSync(join(one.evha, 'decision'), 'returned other-run 1 4\n')
  expect(await workstation(hosts).lease.take(wanted('b@two'))).toMatchObject({ epoch: 2 })
})

/** Old commands arrive during the takeover; true when one had an effect after it. */
async function landsLate(checkOff: boolean): Promise<boolean> {
  const hosts = localHosts(3)
  const [host] = hosts as [LocalHost]
  const one = workstation(hosts)
  await one.lease.take(wanted('a@one'))
  const file = join(host.evha, 'effects')
  const door = checkOff ? host.remote : (one.doors[0] as Remote)
  let over = false
  let lost: unknown = null
  const sending = (async () => {
    while (!over && lost === null)
      await door.run(write(file, 'old')).catch((error: unknown) => (lost = error))
  })()
  await new Promise((resolve) => setTimeout(resolve, 200))
  const two = workstation(hosts)
  await two.lease.take(wanted('b@two', { dead: ['of-a@one'] }))
  const before = readFileSync(file, 'utf8')
  await new Promise((resolve) => setTimeout(resolve, 300))
  over = true
  await sending
  expect(before).toContain('old')
  if (!checkOff)
    expect(lost).toMatchObject({ kind: 'locked', message: expect.stringContaining('b@two holds the run') })
  return readFileSync(file, 'utf8') !== before
}

test('a command of an older epoch has no effect after the takeover; without the lease check it has', async () => {
  expect(await landsLate(false)).toBe(false)
  expect(await landsLate(true)).toBe(true)
})

test("the old holder's running commands are ended, with proof, before the new one begins", async () => {
  const hosts = localHosts(3)
  const [host] = hosts as [LocalHost]
  const one = workstation(hosts)
  await one.lease.take(wanted('a@one'))
  const file = join(host.evha, 'late')
  // A hanging copy that ignores TERM, with a child, and an effect at its end.
  const copy = changes('copy', script('trap "" TERM\nsleep 20\nsleep 20\necho late > "$1"', file), {
    timeoutMs: 60_000,
  })
  const copying = (one.doors[0] as Remote).run(copy)
  await expect.poll(() => host.says).toContain('copy')
  await new Promise((resolve) => setTimeout(resolve, 300))
  const startedMs = Date.now()
  await workstation(hosts).lease.take(wanted('b@two', { dead: ['of-a@one'] }))
  expect(await copying).toMatchObject({ kind: 'finished' })
  expect(existsSync(file)).toBe(false)
  expect(Date.now() - startedMs).toBeLessThan(60_000)
})

test('a host that was away when the lease was taken gets it with its first command; after a return has removed every lease it does not', async () => {
  const hosts = localHosts(3)
  const [, , third] = hosts as [LocalHost, LocalHost, LocalHost]
  await workstation(hosts).lease.take(wanted('a@one'))
  third.down = true
  const two = workstation(hosts)
  await two.lease.take(wanted('b@two', { dead: ['of-a@one'] }))
  third.down = false
  const door = two.doors[2] as Remote
  const file = join(third.evha, 'file')
  expect(await door.run(write(file, 'x'))).toMatchObject({ kind: 'finished', exitCode: 0 })
  expect(readFileSync(join(dirOn(third), 'holder'), 'utf8')).toMatch(/^2 of-b@two /)
  // The return has removed evha's directory from every host, so an old process must not wake up and continue.
  for (const { evha } of hosts) rmSync(evha, { recursive: true })
  await expect(door.run(write(file, 'y'))).rejects.toMatchObject({
    kind: 'locked',
    message: expect.stringContaining('node-3 no longer has the lock of this run'),
  })
  expect(existsSync(file)).toBe(false)
})

test('a host that cannot store the lease gives its reason, and nobody loses the run by that', async () => {
  const hosts = localHosts(3)
  const [, , third] = hosts as [LocalHost, LocalHost, LocalHost]
  third.down = true
  const one = workstation(hosts)
  await one.lease.take(wanted('a@one'))
  third.down = false
  // A file is in the place of evha's directory, so nothing can be written there.
  writeFileSync(third.evha, '')
  await expect((one.doors[2] as Remote).run(write('/dev/null', 'x'))).rejects.toMatchObject({
    kind: 'failed',
    message: expect.stringContaining('node-3: the lock could not be taken there'),
  })
  expect(one.leaseCheck.lost).toBeNull()
})

test('a lease released by hand is lost to its holder at the next beat, and free for the next one', async () => {
  const hosts = localHosts(3)
  const one = workstation(hosts)
  const held = await one.lease.take(wanted('a@one'))
  const beat = heartbeat(one, hosts)
  for (const host of hosts) await host.remote.run(releaseLease(dirOn(host), held))
  expect(standingOf(await readLeases(placesOf(hosts)))).toMatchObject({ released: true })
  await expect.poll(() => one.leaseCheck.lost, { timeout: 10_000 }).toMatchObject({ kind: 'locked' })
  await beat.stop()
  expect(await workstation(hosts).lease.take(wanted('b@two'))).toMatchObject({ epoch: 2 })
})

test('a beat does not write while another process releases or takes the lease', async () => {
  const hosts = localHosts(1)
  const [host] = hosts as [LocalHost]
  const { lease } = workstation(hosts)
  await lease.take(wanted('a@one'))
  const dir = dirOn(host)
  const heardAt = () => statSync(join(dir, 'alive')).ino
  const before = heardAt()
  const busy = spawn('flock', [join(dir, 'take'), 'sh', '-c', 'echo held; read -r line'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  await once(busy.stdout, 'data')
  expect(await host.remote.run(renewLease(dir))).toMatchObject({ exitCode: 0 })
  expect(heardAt()).toBe(before)
  busy.stdin.end()
  await once(busy, 'close')
  expect(await host.remote.run(renewLease(dir))).toMatchObject({ exitCode: 0, stdout: 'heard\n' })
  expect(heardAt()).not.toBe(before)
})

test('the lease check leaves words, input, output and exit code unchanged', async () => {
  const hosts = localHosts(1)
  const { lease, doors } = workstation(hosts)
  await lease.take(wanted('a@one'))
  const echo = changes('echo', script('cat; printf "<%s>" "$@"; echo é >&2; exit 7', "it's", '', '$(x)'), {
    stdin: 'in\n',
  })
  expect(await (doors[0] as Remote).run(echo)).toMatchObject({
    exitCode: 7,
    stdout: "in\n<it's><><$(x)>",
    stderr: 'é\n',
  })
})

const unused: LeaseCheck = newLeaseCheck()
test('before a run is held its commands are sent unchanged', async () => {
  const [host] = localHosts(1) as [LocalHost]
  const door = underLease(host.remote, dirOn(host), unused)
  expect(await door.run(readLease(dirOn(host)))).toMatchObject({ stdout: 'none\n-\n-\n' })
  expect(await door.run(changes('x', ['true']))).toMatchObject({ exitCode: 0 })
  expect(renewLease(dirOn(host)).mutates).toBe(true)
})
