import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Duplex } from 'node:stream'
import type { Open } from '../../src/evnode/rpc/exchange.ts'

const relay = 'exec 3<> "/dev/tcp/$1/$2" || exit; cat <&0 >&3 & exec cat <&3'

function childOf(pid: string): string {
  const [child = ''] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ')
  if (child === '') throw new Error('the host is off')
  return child
}

/** Connects from within a host's network. A login would cost ten times as much, and would need the host's cable. */
export const connectOn =
  (dir: string, host: string, address: string, port: number): Open =>
  async () => {
    // The loop of `script/hosts boot` runs systemd-nspawn, and that runs the host's systemd.
    const init = childOf(childOf(readFileSync(join(dir, 'm', `.${host}.pid`), 'utf8').trim()))
    const words = ['--target', init, '--net', 'bash', '--norc', '-c', relay, 'relay', address, String(port)]
    const child = spawn('nsenter', words, { stdio: ['pipe', 'pipe', 'ignore'] })
    child.stdin.on('error', () => undefined)
    const stream = new Duplex({
      read: () => undefined,
      write: (bytes: Buffer, _, done) => void child.stdin.write(bytes, () => done()),
      destroy: (error, done) => {
        child.stdin.destroy()
        child.kill('SIGKILL')
        done(error)
      },
    })
    child.stdout.on('data', (bytes) => stream.push(bytes)).on('end', () => stream.push(null))
    return stream
  }
