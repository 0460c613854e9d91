// Runs in a network namespace of its own. It plays DA and a node with open connections, pauses the node with the shell text of
// its argument, and prints what each side has seen.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

const [nodeUser, daPort] = [65_534, 7_980]
const daHas = []
const accepted = []
const da = createServer((socket) =>
  accepted.push(socket.on('error', () => undefined).on('data', (text) => daHas.push(String(text)))),
)
await once(da.listen(daPort, '127.0.0.1'), 'listening')

async function connectAs(user) {
  process.seteuid(user)
  const socket = connect(daPort, '127.0.0.1')
  await once(socket, 'connect').finally(() => process.seteuid(0))
  return socket
}

const [waiting, idle, stranger] = [await connectAs(nodeUser), await connectAs(nodeUser), await connectAs(0)]
let nodeHas = ''
waiting.on('error', () => undefined).on('data', (text) => (nodeHas += text))
waiting.write('before the pause')
while (daHas.length === 0) await sleep(10)

const node = spawn('sleep', ['60'])
const env = {
  ...process.env,
  nodeUser,
  daPort,
  daAddresses: '127.0.0.1',
  pid: node.pid,
  pauseChain: 'evha-da',
}
const pauser = spawn('bash', ['-c', process.argv[2]], { env, stdio: ['ignore', 'pipe', 'inherit'] })
await once(pauser.stdout, 'data')

accepted[0].write('confirmed')
idle.write('during the pause')
stranger.write('of another user')
const codeOf = (attempt) =>
  Promise.race([attempt, sleep(5_000)]).then(
    () => 'not refused',
    ({ code }) => code,
  )
const refusals = [await codeOf(once(idle, 'data')), await codeOf(connectAs(nodeUser))]
while (!daHas.includes('of another user')) await sleep(10)
const during = { nodeHas, daHas, refusals }

node.kill()
await once(pauser, 'exit')
const rules = execFileSync('sh', ['-c', 'iptables-legacy-save; iptables-save'], { encoding: 'utf8' })
process.stdout.write(JSON.stringify({ ...during, isLifted: !rules.includes('evha-da') }))
process.exit()
