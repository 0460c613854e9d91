import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { clientStart, clientStartedMs, startFindings } from '../../src/evm/client-start.ts'
import { clientProcess, findClients, publishedPort } from '../../src/host/client/process.ts'
import { blocks, shown } from '../../src/step-kit/finding.ts'
import { poolRows } from '../../src/steps/migrate/gates/join-pools.ts'
import { locally, scratch } from '../host/locally.ts'

/** Starts a sleeping process with a client's command line. */
function client(...args: string[]): void {
  const child = spawn('/bin/sh', ['-c', 'sleep 60; :', 'ev-reth', 'node', ...args], { stdio: 'ignore' })
  onTestFinished(() => {
    child.kill('SIGKILL')
  })
}

const memory = (threshold: string) => [
  `--engine.persistence-threshold=${threshold}`,
  ...['--engine.memory-block-buffer-target', '0'],
]
const slots = 'with --txpool.max-account-slots 1000'
const at = (port: number) => ({ engineUrl: `http://127.0.0.1:${port}` })

const shownFindings = (...given: Parameters<typeof startFindings>) =>
  startFindings(...given).map((one) => shown(one))

test('reports for each client whether a crash loses its newest blocks, and reads no secret', () => {
  const back = '--engine.always-process-payload-attributes-on-canonical-head'
  client(
    '--authrpc.port',
    '61001',
    back,
    '--engine.allow-unwind-canonical-header',
    '--txpool.max-account-slots=100',
    '--debug.startup-sync-state-idle',
    ...memory('0'),
    '--p2p-secret-key-hex',
    'c0ffee',
  )
  client('--authrpc.port=61002', back, ...memory('2'), '--txpool.minimum-priority-fee', '7')
  client('--authrpc.port', '61003', '--p2p-secret-key-hex=c0ffee')
  const { stdout, stderr } = locally(findClients())
  expect(stderr).toBe('')
  expect(stdout).not.toContain('c0ffee')
  expect([61001, 61002, 61003, 61004].map((port) => clientStart(stdout, at(port)))).toEqual([
    { keepsHead: true, goesBack: true, hearsAtOnce: true, unwinds: true },
    {
      keepsHead: false,
      goesBack: true,
      hearsAtOnce: false,
      poolChanges: [slots, 'without --txpool.minimum-priority-fee'],
    },
    { keepsHead: false, goesBack: false, hearsAtOnce: false, poolChanges: [slots] },
    null,
  ])
  expect(shownFindings({ 'node-2': clientStart(stdout, at(61003)) })[0]).toMatchObject({
    level: 'warns',
    cure: `start ev-reth ${slots}. One restart sets all missing flags: evha restart RUNBOOK ${[
      back.slice(2),
      'txpool.max-account-slots=1000',
      'debug.startup-sync-state-idle',
      'engine.persistence-threshold=0',
      'engine.memory-block-buffer-target=0',
    ]
      .map((flag) => `--client-flag ${flag}`)
      .join(' ')}`,
  })
  expect(shownFindings({ 'node-2': clientStart(stdout, at(61002)) })[0]?.cure).toContain(
    ' --client-flag txpool.minimum-priority-fee= ',
  )
})

test("a client's start is that of its process", () => {
  const beforeMs = Date.now()
  client('--authrpc.port', '61005')
  const { stdout } = locally(findClients())
  // A start is counted in hundredths of a second.
  expect(clientStartedMs(stdout, at(61005))).toBeGreaterThan(beforeMs - 100)
  expect(clientStartedMs(stdout, at(61005))).toBeLessThan(Date.now() + 10_000)
  expect(clientStartedMs(stdout, at(61006))).toBeNull()
})

test('a container that Docker does not describe in time is unknown, and not absent', () => {
  client('--authrpc.port', '61007')
  const bin = scratch()
  const shim = (name: string, text: string) =>
    writeFileSync(`${bin}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  shim('grep', `case $* in */cgroup) echo ${'a'.repeat(64)} ;; *) PATH=\${PATH#*:} exec grep "$@" ;; esac`)
  const afterDocker = (code: number) => {
    shim('timeout', `exit ${code}`)
    const find = findClients()
    return locally({ ...find, argv: ['env', `PATH=${bin}:${process.env['PATH']}`, ...find.argv] })
  }
  expect(afterDocker(124)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('Docker gave no answer'),
  })
  // Another runtime has made that container.
  expect([afterDocker(1).code, afterDocker(127).code]).toEqual([0, 0])
})

test('check says what a crash of a client costs', () => {
  expect(shownFindings({})).toEqual([])
  expect(
    shownFindings({ 'node-1': { keepsHead: true, goesBack: true, hearsAtOnce: true }, 'node-2': null }),
  ).toMatchObject([
    {
      level: 'notes',
      what: expect.stringContaining('makes no block for about 6 s'),
      why: expect.stringMatching(/still in the pools of its peers/),
      cure: expect.stringContaining('full nodes'),
      evidence: expect.stringMatching(/newest block: the client of node-1, which writes each block/),
    },
  ])
})

test('each client that lacks a setting gets one note, and an unseen client gets none', () => {
  const good = { keepsHead: true, goesBack: true, hearsAtOnce: true }
  const found = shownFindings({
    'node-1': { ...good, keepsHead: false },
    'node-2': { keepsHead: false, goesBack: false, hearsAtOnce: false },
  })
  expect(found.slice(1).map(({ level, host, what }) => [level, host, what])).toEqual([
    ['notes', 'node-1', 'an execution client that is killed loses its newest blocks (node-1, node-2)'],
    ['warns', 'node-2', 'an execution client that is ahead of its node makes no next block (node-2)'],
    ['notes', 'node-2', expect.stringMatching(/misses the transactions that wait at its peers \(node-2\)/)],
  ])
})

test('the flags with which a crash keeps a member out can block, and no others', () => {
  const worst = { keepsHead: false, goesBack: false, hearsAtOnce: false, unwinds: true } as const
  const found = shownFindings({ 'node-1': { ...worst, poolChanges: [slots] } }, blocks)
  expect(found.flatMap(({ level, id }) => (level === 'blocks' ? id : []))).toEqual([
    'client-cannot-go-back',
    'client-unwinds',
  ])
  expect(found.find(({ id }) => id === 'client-loses-blocks')?.why).toContain('about 50')
})

test('a client that unwinds gets a warning, and no fix asks for that flag', () => {
  const start = { keepsHead: true, goesBack: false, hearsAtOnce: true }
  const found = shownFindings({ 'node-1': start, 'node-2': { ...start, unwinds: true } })
  expect(found.filter(({ cure }) => cure.includes('unwind'))).toMatchObject([
    {
      id: 'client-unwinds',
      level: 'warns',
      host: 'node-2',
      cure: expect.stringMatching(/canonical-header=$/),
    },
  ])
})

test('of two containers with the same flags, the client is the one to which the port of the host leads', () => {
  const printed = [1, 2]
    .map(
      (k) =>
        `client\npid=${k}\nprogram=ev-reth\n--authrpc.addr=0.0.0.0\nleads=900${k}:9001\nleads=${k}8551:8551\n`,
    )
    .join('')
  expect([18551, 28551, 8551, 9001].map((port) => clientProcess(printed, at(port))?.pid)).toEqual([
    1,
    2,
    undefined,
    undefined,
  ])
})

test('peers dial the port that Docker publishes', () => {
  const flags = new Map([['leads', '8551:8551,30313:30303']])
  expect([30303, 303].map((port) => publishedPort(flags, port))).toEqual([30313, 303])
})

test('the gate names the flag for a full node without its enodes', () => {
  const notes = [
    `start it with --trusted-peers ${`enode://${'a'.repeat(128)}@10.0.0.1:30303,`.repeat(3)}; done`,
  ]
  expect(poolRows({ isComplete: true, peers: '', notes })).toEqual([
    ['pools', 'start it with --trusted-peers ENODES (the report has them); done'],
  ])
})
