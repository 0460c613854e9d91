import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { chownSync, mkdirSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { type Command, changes, sh } from '../../../src/base/command.ts'
import { makeDirs } from '../../../src/host/files/files.ts'
import { installBinary } from '../../../src/host/install-identity.ts'
import { realOps } from '../../../src/run/state/remote-ops.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { host as sshHost } from '../../remote/ssh-host.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

const nobody = 65534

/** A directory of root with the home of a login user. */
function withHome(): string {
  const dir = scratch()
  mkdirSync(`${dir}/ann`)
  chownSync(`${dir}/ann`, nobody, nobody)
  return dir
}

const owners = (dir: string) =>
  execFileSync('find', [dir, '-mindepth', '1', '-type', 'd', '-printf', '%P %U\n'], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .sort()

describe.runIf(process.getuid?.() === 0)("directories that root makes in a user's home", () => {
  test('belong to that user above a copied binary', async () => {
    const dir = withHome()
    const { remote } = await sshHost({}, { sudo: false })
    const host = (binary: string): Host => ({ spec: { ...nodeIn(dir), binary }, remote })
    const { signal } = new AbortController()
    const context = { signal, ops: realOps(signal) } as StepContext
    const [sha256 = ''] = execFileSync('sha256sum', ['/bin/true'], { encoding: 'utf8' }).split(' ')
    for (const binary of ['ann/go/bin/testapp', 'opt/bin/testapp'])
      await installBinary(context, host('/bin/true'), host(`${dir}/${binary}`), sha256)
    expect(owners(dir)).toEqual(['ann 65534', 'ann/go 65534', 'ann/go/bin 65534', 'opt 0', 'opt/bin 0'])
  })

  test.each<[string, (dir: string) => Command, readonly string[]]>([
    [
      'a passphrase',
      (dir) =>
        changes(
          '',
          sh('receive-file.sh', {
            path: `${dir}/ann/chain/passphrase`,
            sha256: hash('sha256', 'x'),
            owner: nobody,
            mode: '600',
            mark: `${dir}/mark`,
          }),
          { stdin: 'x' },
        ),
      [],
    ],
    [
      "the node's home",
      (dir) => makeDirs('0750', `${nobody}`, [`${dir}/ann/chain/home`]),
      ['ann/chain/home 65534'],
    ],
  ])('belong to that user above %s', (_, command, more) => {
    const dir = withHome()
    expect(locally(command(dir))).toMatchObject({ code: 0, stderr: '' })
    expect(owners(dir)).toEqual(['ann 65534', 'ann/chain 65534', ...more])
  })

  test("stay root's for evha's own files", () => {
    const dir = withHome()
    locally(makeDirs('0755', '', [`${dir}/ann/evha/permits`]))
    expect(owners(dir)).toEqual(['ann 65534', 'ann/evha 0', 'ann/evha/permits 0'])
  })
})
