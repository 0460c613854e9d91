import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { FakeDa } from './fake-da.ts'

// The limit of 2 s becomes some microseconds, and begins when the answer is there. So it ends while Bash takes the answer from its buffer.
const program = `read() { sleep 0.05; builtin read "\${@/#2/0.000$micros}"; }
echo 7 > "$0/file"
for micros in 0{02,05,10,15,20,30,40,60,80} {1,2,4}00; do
  ask /evnode.v1.StoreService/GetBlock '{}'
  builtin read -r line < "$0/file"
  echo "\${#answer} $line"
done`

test("an answer that the time limit cuts off counts as none, and does not end up in the guard's next file", async () => {
  const lines = (await new FakeDa({ blobs: {} }).run(program)).split('\n')
  expect(lines.filter((line) => !/^(0|700) 7$/.test(line))).toEqual([])
})

/** The kernel drops each further connection to a listener whose backlog is full, as a firewall does. */
async function droppingPort(): Promise<number> {
  const listens = `const server = require('net').createServer().listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
    require('fs').writeSync(1, String(server.address().port))
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120_000)
    process.exit()
  })`
  const listener = spawn(process.execPath, ['-e', listens])
  const port = Number(String(await once(listener.stdout, 'data')))
  const waiting = [1, 2].map(() => connect(port, '127.0.0.1'))
  onTestFinished(() => {
    for (const socket of waiting) socket.destroy()
    listener.kill('SIGKILL')
  })
  await Promise.all(waiting.map((socket) => once(socket, 'connect')))
  return port
}

test('a port that drops packets counts as silent', async () => {
  const said = await new FakeDa({ blobs: {} }).run(`accepts "$rpcHost/$rpcPort" && echo open
rpcPort=${await droppingPort()}
ask_role
echo "$role"
accepts "$rpcHost/$rpcPort" || echo not open`)
  expect(said.split('\n')).toEqual(['open', 'silent', 'not open'])
}, 60_000)
