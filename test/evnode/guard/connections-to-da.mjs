// Runs in a network namespace of its own. It plays DA, a proxy, and a node with open connections to HOST and PORT. It pauses the
// node with the shell text of its last argument, and prints what each side has seen.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const [host, port, pause] = process.argv.slice(2)
const nodeUser = 65_534
const daHas = []
const accepted = []
function serve(socket) {
  accepted.push(socket.on('error', () => undefined))
  socket.on('data', (bytes) => (String(bytes).startsWith('GET') ? socket.end() : daHas.push(String(bytes))))
}
for (const own of [7_980, 3_128]) await once(createServer(serve).listen(own), 'listening')

async function connectAs(user) {
  process.seteuid(user)
  const socket = connect(Number(port), host)
  await once(socket, 'connect').finally(() => process.seteuid(0))
  return socket
}

const [waiting, idle, stranger] = [await connectAs(nodeUser), await connectAs(nodeUser), await connectAs(0)]
let nodeHas = ''
waiting.on('error', () => undefined).on('data', (answer) => (nodeHas += answer))
waiting.write('before the pause')
while (daHas.length === 0) await sleep(10)

const node = spawn('sleep', ['60'], { uid: nodeUser, gid: nodeUser, cwd: '/', stdio: 'ignore' })
const env = { PATH: process.env.PATH, pid: node.pid }
const said = (
  await text(spawn('bash', ['-uc', pause], { env, stdio: ['ignore', 'pipe', 'inherit'] }).stdout)
).trim()
node.kill()

async function during() {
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
  return { nodeHas, daHas, refusals }
}

process.stdout.write(JSON.stringify({ said, ...(said.startsWith('0') ? await during() : {}) }))
process.exit()
