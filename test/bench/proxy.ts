// What a read costs at the wallets' proxy, beside plain HAProxy in the same run: `script/bench proxy [SECONDS]`.
// A third HAProxy plays three clients that answer at once and get a block each second, and their nodes.
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { single } from '../../src/traffic/proxy-config.ts'
import { freePorts } from '../free-ports.ts'
import { ownAddress } from '../lab/own-address.ts'
import { haproxy, writeProxyFiles } from '../traffic/proxy-files.ts'
import { machine } from './figures.ts'

const seconds = Number(process.argv[2] ?? 10)
const host = ownAddress()
const dir = mkdtempSync(join(tmpdir(), 'evha-bench-proxy-'))
const [listen = 0, leader = 0, follower = 0, ...clients] = await freePorts(host, 6)
const members = clients.map((port, k) => ({
  name: `node-${k + 1}`,
  application: { host, port },
  rpc: { host, port: k === 0 ? leader : follower },
}))

function written(name: string, text: string): string {
  writeFileSync(join(dir, name), text)
  return join(dir, name)
}

const head = `global\n  nbthread 1\ndefaults\n  mode http\n  timeout connect 5s\n  timeout client 60s\n  timeout server 60s\n`
const returns = 'http-request return status 200 content-type application/json'
const bloom = `"logsBloom":"0x${'0'.repeat(512)}"`
/** HAProxy prints no number in hex, so the height is put together from its digits. */
const digit = (shift: number) =>
  `%[date,sub(proc.began),div(${16 ** shift}),and(15),map_int(${join(dir, 'digits')})]`
written('digits', Array.from({ length: 16 }, (_, k) => `${k} ${k.toString(16)}\n`).join(''))
const header = `"hash":"0x%[date]","parentHash":"0x%[date(-1)]",${bloom},"number":"0x${[3, 2, 1, 0].map(digit).join('')}"`
const mocks = written(
  'mocks',
  `${head}global
  set-var proc.began int(${Math.floor(Date.now() / 1_000) - 10})
frontend clients
${clients.map((port) => `  bind ${host}:${port}`).join('\n')}
  option http-buffer-request
  ${returns} lf-string '{"jsonrpc":"2.0","id":1,"result":{${header}}}' if { req.body -m sub ByNumber }
  ${returns} string '{"jsonrpc":"2.0","id":1,"result":{"status":"0x1","blockNumber":"0x1",${bloom}}}'
frontend leader
  bind ${host}:${leader}
  ${returns} string '{"is_leader":true}'
frontend follower
  bind ${host}:${follower}
  ${returns} string '{"is_leader":false}'
`,
)

const plain = written(
  'plain',
  `${head}listen plain\n  bind ${host}:${listen}\n${members.map(({ name, application }) => `  server ${name} ${host}:${application.port}\n`).join('')}`,
)
const targets = [...members.slice(0, 1).map((first) => ({ ...first, name: single })), ...members]
const evha = writeProxyFiles(dir, { host, port: listen }, targets, { forWallets: true }).file

const calls = {
  receipt: `"eth_getTransactionReceipt","params":["0x${'ab'.repeat(32)}"]`,
  eth_call: `"eth_call","params":[{"to":"0x${'ab'.repeat(20)}","data":"0x${'cd'.repeat(36)}"},"latest"]`,
}
const bodyOf = (call: keyof typeof calls) => `{"jsonrpc":"2.0","id":1,"method":${calls[call]}}`
const wrkScript = (call: keyof typeof calls) =>
  written(
    'wrk.lua',
    `wrk.method, wrk.body, wrk.headers["Content-Type"] = "POST", '${bodyOf(call)}', "application/json"
function done(all, latency)
  local failed = all.errors.status + all.errors.connect + all.errors.read + all.errors.write + all.errors.timeout
  print(string.format("figures %d %d %d %d", all.requests, all.duration, latency:percentile(50), failed))
end`,
  )

const start = (file: string) => spawn(haproxy, ['-db', '-q', '-f', file], { stdio: 'inherit' })
const ofProcess = ({ pid }: ChildProcess, file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8')
const cpuNs = (child: ChildProcess) => Number(ofProcess(child, 'schedstat').split(' ')[0])

async function untilItAnswers(): Promise<void> {
  for (let tries = 0; tries < 100; tries++) {
    const asked = fetch(`http://${host}:${listen}`, { method: 'POST', body: bodyOf('receipt') })
    if ((await asked.catch(() => null))?.ok) return sleep(1_000)
    await sleep(100)
  }
  throw new Error('the proxy does not answer')
}

async function measure(file: string, call: keyof typeof calls, connections: number) {
  const proxy = start(file)
  try {
    await untilItAnswers()
    const before = cpuNs(proxy)
    const words = ['-t1', `-c${connections}`, `-d${seconds}`, '--timeout', '30', '-s', wrkScript(call)]
    const { stdout } = await promisify(execFile)('wrk', [...words, `http://${host}:${listen}`])
    const [all = 0, durationUs = 0, medianUs = 0, failed = 0] = (/figures (.*)/.exec(stdout)?.[1] ?? '')
      .split(' ')
      .map(Number)
    return {
      rate: (all - failed) / (durationUs / 1e6),
      cpuUs: (cpuNs(proxy) - before) / 1_000 / (all - failed),
      medianMs: medianUs / 1_000,
      peakMb: Number(/VmHWM:\s*(\d+)/.exec(ofProcess(proxy, 'status'))?.[1]) / 1_000,
      failed,
    }
  } finally {
    proxy.kill()
    await once(proxy, 'exit')
  }
}

const say = (line: string) => process.stdout.write(`${line}\n`)
const rounds = [
  ['receipt', 10],
  ['receipt', 1_000],
  ['receipt', 5_000],
  ['eth_call', 1_000],
] as const
const played = start(mocks)
try {
  say(
    `${machine()}; ${execFileSync(haproxy, ['-v'], { encoding: 'utf8' }).split(' - ')[0]}; ${seconds} s each. Cells are evha / plain HAProxy.\n`,
  )
  say(
    '| call | connections | calls a second | CPU for each, µs | CPU ratio | median delay, ms | added, ms | peak memory, MB | failed |',
  )
  say(`|${'---|'.repeat(9)}`)
  for (const [call, connections] of rounds) {
    const [own, other] = [await measure(evha, call, connections), await measure(plain, call, connections)]
    const both = (key: keyof typeof own, digits = 0) =>
      `${own[key].toFixed(digits)} / ${other[key].toFixed(digits)}`
    const [ratio, added] = [own.cpuUs / other.cpuUs, own.medianMs - other.medianMs].map((one) =>
      one.toFixed(1),
    )
    say(
      `| ${[call, connections, both('rate'), both('cpuUs'), ratio, both('medianMs', 1), added, both('peakMb'), both('failed')].join(' | ')} |`,
    )
  }
} finally {
  played.kill()
  rmSync(dir, { recursive: true })
}
