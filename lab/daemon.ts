// The lab's own process, with the SSH servers, service managers and DA of all hosts. It outlives the evha that started
// it.

import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { loadRunbook } from '../src/runbook/load.ts'
import { type Answer, fails, ok } from './answer.ts'
import { type LabRequest, listenOn } from './control.ts'
import { startDa } from './da/da.ts'
import type { DaManner } from './da/methods.ts'
import { startClients } from './execution-clients.ts'
import { foundChain, installHosts } from './found-chain.ts'
import { Host } from './host.ts'
import { hostEnvironment, type LabInfo, labFiles } from './layout.ts'
import { daNamespace, type LabPlan, labRunbook, machinesOf } from './plan.ts'
import { startProxy } from './proxy/install.ts'
import { answerShims } from './shim-calls.ts'
import { writeShims } from './shims.ts'
import { type LabSshServer, startSshServer } from './ssh-server.ts'
import { journalctl } from './systemd/journalctl.ts'
import { systemctl } from './systemd/systemctl.ts'

const [planFile = ''] = process.argv.slice(2)
const plan = JSON.parse(readFileSync(planFile, 'utf8')) as LabPlan
const files = labFiles(plan.stateDir)
const log = (text: string) => appendFileSync(files.log, `${new Date().toISOString()} ${text}\n`)

let up = false
process.on('uncaughtException', (error) => {
  log(`unexpected: ${error.message}`)
  // A lab that cannot start must fail at once; a running one continues for the other hosts.
  if (!up) process.exit(1)
})

const extraEnv = { EVHA_STANDIN_SPEED: plan.fast ? '10' : '1' }
const hosts = new Map(
  machinesOf(plan).map((one) => [
    one.name,
    new Host(one.name, one.dir, files.socket, { ...extraEnv, EVHA_STANDIN_ADDRESS: one.address }),
  ]),
)
const servers = new Map<string, LabSshServer>()

for (const host of machinesOf(plan)) writeShims(host, files.socket, plan)
installHosts(plan)
const evm = plan.evm ? await startClients(plan, hosts) : undefined
if (!plan.bare) await foundChain(plan, evm)
const control = await listenOn(files.socket, answer)
const shims = answerShims(files.socket, answerSafely)
const da = await startDa({
  host: '127.0.0.1',
  port: plan.daPort,
  blockTimeMs: 1_000,
  logFile: files.daLog,
  tokenFile: files.daToken,
})
for (const { name, dir, ssh } of machinesOf(plan)) {
  const server = await startSshServer({
    host: ssh.host,
    port: ssh.port,
    hostKey: plan.hostKeys[name] ?? '',
    operatorKey: plan.operatorKey,
    env: hostEnvironment(name, dir, files.socket),
    cwd: dir,
    rttMs: plan.rttMs,
  })
  servers.set(name, server)
}
const [source] = plan.bare ? [] : plan.hosts
const sequencer = hosts.get(source?.name ?? '')
if (sequencer !== undefined) {
  await systemctl(sequencer, ['enable', 'ev-node.service'])
  await systemctl(sequencer, ['start', 'ev-node.service'])
}
writeFileSync(files.runbook, labRunbook(plan))
const proxy = hosts.get(plan.proxy?.name ?? '')
if (proxy !== undefined) await startProxy(proxy, loadRunbook(files.runbook))
writeFileSync(files.info, `${JSON.stringify(infoOf(), null, 2)}\n`)
up = true
log(`up: ${plan.hosts.length} hosts, chain ${plan.chain}`)

function infoOf(): LabInfo {
  return {
    runbook: files.runbook,
    chain: plan.chain,
    root: files.root,
    hosts: plan.hosts,
    stateDir: plan.stateDir,
    fast: plan.fast,
    ...(plan.bare ? { bare: true } : {}),
    rttMs: plan.rttMs,
    pid: process.pid,
    da: { address: `http://127.0.0.1:${plan.daPort}`, namespace: daNamespace },
    ...(evm === undefined ? {} : { evm }),
    ...(plan.bare || (plan.evm && plan.proxy === undefined)
      ? {}
      : { txUrl: `http://${(plan.proxy ?? source)?.address}:${plan.txPort}/${plan.evm ? '' : 'tx'}` }),
    ...(plan.proxy === undefined ? {} : { proxy: plan.proxy }),
    standIn: plan.nodeBinary === undefined,
  }
}

async function answerSafely(request: LabRequest): Promise<Answer> {
  try {
    return await answer(request)
  } catch (error) {
    return fails(1, `the lab failed: ${error instanceof Error ? error.message : String(error)}\n`)
  }
}

async function answer(request: LabRequest): Promise<Answer> {
  if (request.host === '') return answerLab(request)
  const host = hosts.get(request.host)
  if (host === undefined) return fails(1, `there is no host ${request.host}\n`)
  switch (request.name) {
    case 'systemctl':
      if (request.argv[0] !== 'reboot') return systemctl(host, request.argv)
      // As in systemd, the answer comes before the machine goes down.
      setTimeout(() => void reboot(host), rebootsAfterMs)
      return ok()
    case 'journalctl':
      return journalctl(host, request.argv)
    case 'systemd-id128':
      return ok(`${host.bootId}\n`)
    case 'reboot':
      await reboot(host)
      return ok()
    default:
      return fails(1, `the lab does not know "${request.name}"\n`)
  }
}

const rebootsAfterMs = 200

async function reboot(host: Host): Promise<void> {
  servers.get(host.name)?.dropLinks()
  await host.reboot()
}

async function answerLab({ name, argv }: LabRequest): Promise<Answer> {
  if (name === 'status') return ok(JSON.stringify(infoOf()))
  if (name === 'da') {
    Object.assign(da, JSON.parse(argv[0] ?? '{}') as Partial<DaManner>)
    return ok(String(da.head()))
  }
  if (name !== 'down') return fails(1, `the lab does not know "${name}"\n`)
  await Promise.all([...hosts.values()].map((host) => host.powerOff()))
  await Promise.all([...servers.values()].map((server) => server.close()))
  await da.close()
  control.close()
  shims.close()
  rmSync(files.socket, { force: true })
  setTimeout(() => process.exit(0), 50)
  return ok()
}
