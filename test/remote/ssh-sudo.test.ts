import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { changes, reads, script } from '../../src/base/command.ts'
import { Secret } from '../../src/base/secret.ts'
import type { Remote } from '../../src/remote/remote.ts'
import { SudoRefusal } from '../../src/remote/ssh/refusals.ts'
import type { SshTarget } from '../../src/remote/ssh/target.ts'
import { sleepers } from '../processes.ts'
import { echo, host, withoutSudoAnswer } from './ssh-host.ts'
import type { TestServer } from './ssh-server.ts'

/** A host with a login that is not root, and `text` as its sudo. */
async function sudoHost(
  text: string,
  more: Partial<SshTarget> = {},
): Promise<{ server: TestServer; remote: Remote }> {
  const shims = execFileSync('mktemp', ['-d'], { encoding: 'utf8' }).trim()
  mkdirSync(shims, { recursive: true })
  writeFileSync(join(shims, 'id'), '#!/bin/sh\necho 1000\n')
  writeFileSync(join(shims, 'sudo'), `#!/bin/sh\n${text}\n`)
  for (const file of ['id', 'sudo']) chmodSync(join(shims, file), 0o755)
  const env = { PATH: `${shims}:${process.env['PATH']}` }
  onTestFinished(() => void execFileSync('rm', ['-r', shims]))
  return host({ env }, { ...withoutSudoAnswer, user: 'deploy', ...more })
}

test('a login that is not root uses sudo, also for a kill', async () => {
  const { server, remote } = await sudoHost('shift 2; AS_ROOT=yes exec "$@"')
  expect(await remote.run(reads('who', script('echo "$AS_ROOT"')))).toMatchObject({ stdout: 'yes\n' })
  const outcome = await remote.run(changes('linger', ['sleep', '3577'], { timeoutMs: 300 }))
  expect(outcome).toMatchObject({ kind: 'unknown', why: 'timeout' })
  expect(sleepers(3577)).toEqual([])
  expect(server.executed.slice(1).every((text) => text.startsWith('exec sudo -n -- '))).toBe(true)
})

test('a sudo that asks for a password is refused with the line for sudoers', async () => {
  const { remote } = await sudoHost('echo "sudo: a password is required" >&2; exit 1')
  await expect(remote.run(echo)).rejects.toMatchObject({
    kind: 'refused',
    message: expect.stringContaining('a password is required'),
    hint: expect.stringContaining('deploy ALL=(root) NOPASSWD: ALL'),
  })
  await expect(remote.stream(echo)).rejects.toMatchObject({ kind: 'refused' })
  await expect(remote.run(echo)).rejects.toBeInstanceOf(SudoRefusal)
})

test('an exit code 1 of the command itself does not count as a refusal by sudo', async () => {
  const { remote } = await sudoHost('shift 2; exec "$@"')
  expect(await remote.run(reads('fail', ['false']))).toMatchObject({ kind: 'finished', exitCode: 1 })
})

/** As sudo: without -n it prompts up to three times, and reads each answer from stdin. */
const withPassword = `[ "$1" != -n ] || { echo 'sudo: a password is required' >&2; exit 1; }
for try in 1 2 3; do
  printf %s "$4" >&2
  IFS= read -r answer || exit 1
  [ "$answer" != 'open sesame' ] || { shift 5; exec "$@"; }
  echo 'Sorry, try again.' >&2
done
exit 1`

const answering = (asked: string[], ...answers: string[]): Partial<SshTarget> => ({
  passphraseOf: async (question, fits) => {
    asked.push(question)
    for (const answer of answers.map((text) => new Secret(text))) if (await fits(answer)) return answer
    return null
  },
})

test("sudo's password is asked for once, also over a lost link; it is in no command, and no command reads it", async () => {
  const asked: string[] = []
  const { server, remote } = await sudoHost(withPassword, answering(asked, 'wrong', 'open sesame'))
  const cat = reads('read', script('cat; echo said >&2'), { stdin: 'mine\n' })
  expect(await remote.run(cat)).toMatchObject({ stdout: 'mine\n', stderr: 'said\n', exitCode: 0 })
  expect(await remote.run(changes('linger', ['sleep', '3578'], { timeoutMs: 300 }))).toMatchObject({
    why: 'timeout',
  })
  expect(sleepers(3578)).toEqual([])
  server.cut()
  await expect.poll(() => remote.run(cat)).toMatchObject({ stdout: 'mine\n' })
  expect(asked).toEqual(['sudo password of deploy'])
  const decoded = server.executed.map(
    (text) => text + Buffer.from(text.split(' ').at(-1) ?? '', 'base64').toString(),
  )
  expect(decoded.join()).not.toContain('sesame')
})

test('a wrong password is refused, and a sudo that wants none causes no question', async () => {
  const asked: string[] = []
  const wrong = await sudoHost(withPassword, answering([], 'wrong'))
  await expect(wrong.remote.run(echo)).rejects.toMatchObject({
    kind: 'refused',
    message: expect.stringContaining('that password'),
  })
  // By this type the watcher continues without sudo.
  await expect(wrong.remote.run(echo)).rejects.toBeInstanceOf(SudoRefusal)
  const free = await sudoHost('while [ "$1" != -- ]; do shift; done; shift; exec "$@"', answering(asked))
  expect(await free.remote.run(echo)).toMatchObject({ stdout: 'hello\n' })
  expect(asked).toEqual([])
})
