import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SshTarget } from '../../src/remote/ssh/target.ts'
import { freePort } from '../free-ports.ts'

const binary = '/usr/sbin/sshd'

/** The reason why the suite with a real sshd cannot run here; undefined when it can. */
export const noSshd = existsSync(binary) ? undefined : `${binary} is not installed`

/** A real OpenSSH server for this test alone, with its own keys, port and files, on loopback. */
export interface OpenSsh {
  readonly target: SshTarget
  readonly dir: string
  readonly hostKeyFile: string
  said(): string
  stop(): Promise<void>
}

export function makeKey(file: string, ...options: string[]): string {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'test', ...options, '-f', file])
  return file
}

/** A real sshd on one loopback address, before any key may log in. */
export interface Sshd {
  readonly port: number
  readonly hostKeyFile: string
  /** Its line in a known_hosts file. */
  readonly knownHostsLine: string
  /** Its log so far. */
  said(): string
  stop(): Promise<void>
}

/** Starts an sshd with keys and configuration in `dir`; throws when it does not listen in time. */
export async function startSshd(options: {
  readonly dir: string
  readonly address: string
  readonly authorizedKeysFile: string
  readonly extra?: readonly string[]
}): Promise<Sshd> {
  const { dir, address } = options
  const port = await freePort(address)
  const hostKeyFile = makeKey(join(dir, 'host_key'))
  const hostKey = readFileSync(`${hostKeyFile}.pub`, 'utf8').split(' ').slice(0, 2).join(' ')
  const config = [
    `ListenAddress ${address}:${port}`,
    `HostKey ${hostKeyFile}`,
    `AuthorizedKeysFile ${options.authorizedKeysFile}`,
    'PidFile none',
    'PermitRootLogin yes',
    'StrictModes no',
    'UsePAM no',
    'PasswordAuthentication no',
    'KbdInteractiveAuthentication no',
    ...(options.extra ?? []),
  ]
  writeFileSync(join(dir, 'sshd_config'), `${config.join('\n')}\n`)
  // sshd needs its privilege separation directory, which its service makes at boot.
  if (userInfo().uid === 0) execFileSync('mkdir', ['-p', '-m', '755', '/run/sshd'])
  const child = spawn(binary, ['-D', '-e', '-f', join(dir, 'sshd_config')], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const said = await listening(child)
  return {
    port,
    hostKeyFile,
    knownHostsLine: `[${address}]:${port} ${hostKey}\n`,
    said,
    async stop() {
      child.kill('SIGKILL')
      await sleep(50)
    },
  }
}

export async function startOpenSsh(extra: readonly string[] = []): Promise<OpenSsh> {
  const dir = mkdtempSync(join(tmpdir(), 'evha-sshd-'))
  const userKey = makeKey(join(dir, 'user_key'))
  const authorizedKeysFile = join(dir, 'authorized_keys')
  writeFileSync(authorizedKeysFile, readFileSync(`${userKey}.pub`), { mode: 0o600 })
  // The start-up files of the test's user may take seconds when eight shells read them at once.
  const settings = [`SetEnv HOME=${dir}`, ...extra]
  const sshd = await startSshd({ dir, address: '127.0.0.1', authorizedKeysFile, extra: settings })
  writeFileSync(join(dir, 'known_hosts'), sshd.knownHostsLine)
  return {
    dir,
    said: sshd.said,
    hostKeyFile: sshd.hostKeyFile,
    target: {
      name: 'node-1',
      host: '127.0.0.1',
      port: sshd.port,
      user: userInfo().username,
      identityFiles: [userKey],
      knownHostsFiles: [join(dir, 'known_hosts')],
      // The tests run as the user who has started them, who may have no sudo.
      sudo: false,
    },
    async stop() {
      await sshd.stop()
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

/** Resolves when it listens, with a function that reads its log. */
async function listening(child: ChildProcess): Promise<() => string> {
  let said = ''
  await new Promise<void>((resolve, reject) => {
    child.stderr?.on('data', (bytes: Buffer) => {
      said += bytes.toString()
      if (said.includes('Server listening')) resolve()
    })
    child.once('error', reject)
    child.once('exit', () => reject(new Error(`sshd did not start: ${said}`)))
  })
  return () => said
}

/** The same login as the operator's own ssh would make it, without any configuration of this machine. */
export function byOwnSsh(target: SshTarget): SshTarget {
  const { identityFiles = [], knownHostsFiles, host, port, user } = target
  const words = [
    ...['-F', '/dev/null', '-o', 'IdentityAgent=none', '-o', `UserKnownHostsFile=${knownHostsFiles[0]}`],
    ...identityFiles.flatMap((file) => ['-i', file]),
    ...['-p', String(port), '-l', user, host],
  ]
  return { ...target, own: { words, isNeeded: true } }
}
