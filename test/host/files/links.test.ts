// The service user owns the node's directories, and root writes there.

import { spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import {
  chmodSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { describe, expect, onTestFinished, test } from 'vitest'
import { type Command, changes, script, sh } from '../../../src/base/command.ts'
import { resourceFindings } from '../../../src/check/preflight/resource-findings.ts'
import { copyOver } from '../../../src/host/files/swap.ts'
import { readResources, surveyResources } from '../../../src/host/resources.ts'
import { sendCommand } from '../../../src/remote/send.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

const text = 'the new text'
const run = (argv: Command['argv']) => changes('', argv, { stdin: text })

/** The name that a command writes first, and the command for a directory with `live` and `staged`. */
const writers: readonly (readonly [string, string, (dir: string) => Command])[] = [
  ['a staged file', 'live.evha-new', (dir) => copyOver(`${dir}/staged`, `${dir}/live`, null)],
  [
    'a file from another host',
    'live.evha-new',
    (dir) =>
      run(
        sh('receive-file.sh', {
          path: `${dir}/live`,
          sha256: hash('sha256', text),
          owner: '',
          mode: '600',
          mark: `${dir}/mark`,
        }),
      ),
  ],
  [
    'a file that is restored',
    'staged.evha-new',
    (dir) =>
      run(
        script(
          '. restore-file.sh\nmkdir "$1/kept"\ncp "$1/staged" "$1/kept"\nrestore_file "$1/kept" "$1/staged"',
          dir,
        ),
      ),
  ],
  [
    'a part of a large file',
    'part',
    (dir) =>
      run(
        sh(
          'unpack-ranges.sh',
          { root: dir, dir: '.', lock: dir, owner: '', part: 'part', to: '12' },
          '0',
          '12',
        ),
      ),
  ],
]

test.each(writers)('%s is not written through a link at its temporary name', (_, name, command) => {
  const dir = scratch()
  writeFileSync(`${dir}/live`, 'the old text')
  writeFileSync(`${dir}/staged`, text)
  writeFileSync(`${dir}/of-root`, 'untouched')
  symlinkSync(`${dir}/of-root`, `${dir}/${name}`)
  expect(locally(command(dir))).toMatchObject({ code: 0, stderr: '' })
  expect(readFileSync(`${dir}/of-root`, 'utf8')).toBe('untouched')
  expect(lstatSync(`${dir}/live`).isFile()).toBe(true)
})

const nobody = 65534

/** A home of the service user, and a directory of root with a file that has the name of the node's. */
function homeBesideRoot() {
  const dir = scratch()
  for (const name of ['home', 'etc', 'kept']) mkdirSync(`${dir}/${name}`)
  lchownSync(`${dir}/home`, nobody, nobody)
  writeFileSync(`${dir}/etc/evnode.yaml`, 'of root', { mode: 0o600 })
  for (const name of ['staged', 'kept/evnode.yaml']) writeFileSync(`${dir}/${name}`, text)
  return dir
}

function link(target: string, path: string, owner = nobody) {
  symlinkSync(target, path)
  lchownSync(path, owner, owner)
}

const untouched = (dir: string) => {
  expect(readdirSync(`${dir}/etc`)).toEqual(['evnode.yaml'])
  expect(readFileSync(`${dir}/etc/evnode.yaml`, 'utf8')).toBe('of root')
  expect(statSync(`${dir}/etc/evnode.yaml`)).toMatchObject({ uid: 0, mode: 0o100600 })
}

const configIn = (dir: string) => `${dir}/home/config/evnode.yaml`

const configWriters = {
  staged: (dir) => copyOver(`${dir}/staged`, configIn(dir), null),
  sent: (dir) => sendCommand({ content: text, mode: 0o644, owner: String(nobody) }, configIn(dir)),
  received: (dir) =>
    run(
      sh('receive-file.sh', {
        path: configIn(dir),
        sha256: hash('sha256', text),
        owner: nobody,
        mode: '644',
        mark: `${dir}/mark`,
      }),
    ),
  restored: (dir) => run(script('. restore-file.sh\nrestore_file "$1/kept" "$2"', dir, configIn(dir))),
} satisfies Record<string, (dir: string) => Command>

describe.runIf(process.getuid?.() === 0)('as root', () => {
  describe.each(Object.entries(configWriters))('a %s config', (_, command) => {
    test("is not written where the user's link leads out of its home", () => {
      const dir = homeBesideRoot()
      link('../etc', `${dir}/home/config`)
      expect(locally(command(dir))).toMatchObject({
        code: 1,
        stderr: `the link ${dir}/home/config leads to a file of another user\n`,
      })
      untouched(dir)
    })

    test.each([
      ["root's link", 0, 0],
      ["the user's link to its own directory", nobody, nobody],
    ])('is written behind %s', (_, linkOwner, dirOwner) => {
      const dir = homeBesideRoot()
      lchownSync(`${dir}/etc`, dirOwner, dirOwner)
      link(`${dir}/etc`, `${dir}/home/config`, linkOwner)
      expect(locally(command(dir))).toMatchObject({ code: 0, stderr: '' })
      expect(readFileSync(`${dir}/etc/evnode.yaml`, 'utf8')).toBe(text)
    })
  })

  test('a directory that becomes a link while the content arrives keeps the file', async () => {
    const dir = homeBesideRoot()
    mkdirSync(`${dir}/home/config`)
    const [program, ...args] = configWriters.received(dir).argv
    const child = spawn(program, args)
    onTestFinished(() => void child.kill())
    const ended = new Promise((resolve) => child.on('exit', resolve))
    await expect.poll(() => readdirSync(`${dir}/home/config`)).toEqual(['evnode.yaml.evha-new'])
    locally(run(['mv', `${dir}/home/config`, `${dir}/home/moved`]))
    link('../etc', `${dir}/home/config`)
    child.stdin.end(text)
    expect(await ended).toBe(0)
    untouched(dir)
    expect(readFileSync(`${dir}/home/moved/evnode.yaml`, 'utf8')).toBe(text)
  })

  test("a large file is completed behind the user's link to its own disk", () => {
    const dir = homeBesideRoot()
    // The copy runs as that user, who must get to its own disk.
    chmodSync(dir, 0o755)
    lchownSync(`${dir}/kept`, nobody, nobody)
    link('../kept', `${dir}/home/data`)
    writeFileSync(`${dir}/kept/big.part`, text)
    const file = { part: 'data/big.part', path: 'data/big', size: 20, mode: 600, owner: nobody, touched: 1 }
    const complete = sh('complete-part.sh', { root: `${dir}/home`, dir: 'data', lock: dir, ...file })
    expect(locally(run(complete))).toMatchObject({ code: 0, stderr: '' })
    expect(statSync(`${dir}/kept/big`)).toMatchObject({ size: 20, uid: nobody })
  })

  test("a restart does not give away the file behind a link that has replaced the node's next config", () => {
    const dir = homeBesideRoot()
    const live = `${dir}/home/evnode.yaml`
    writeFileSync(live, text)
    lchownSync(live, nobody, nobody)
    link(`${dir}/etc/evnode.yaml`, `${live}.next`)
    const swap = sh(
      'swap-and-restart.sh',
      { unit: 'none', files: 'new', how: 'restart' },
      live,
      `${live}.next`,
      `${live}.old`,
    )
    expect(locally(run(swap)).stderr).toContain('leads to a file of another user')
    untouched(dir)
  })

  test("check blocks on a passphrase that is a link to root's file, and offers no chown for it", () => {
    const dir = homeBesideRoot()
    link(`${dir}/etc/evnode.yaml`, `${dir}/home/passphrase`)
    const spec = { ...nodeIn(dir), passphraseFile: `${dir}/home/passphrase` }
    const resources = readResources(locally(surveyResources(spec, 'nobody')).stdout)
    const blocking = resourceFindings(spec, resources, 'nobody', false).filter(
      ({ level }) => level === 'blocks',
    )
    expect(blocking.map(({ what, fix }) => [what, fix])).toEqual([
      [`the link ${dir}/home/passphrase leads to a file of another user`, undefined],
    ])
  })
})
