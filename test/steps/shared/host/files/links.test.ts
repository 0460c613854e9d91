// The service user owns the node's directories, and root writes there.
import { hash } from 'node:crypto'
import { lstatSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { type Command, changes, script, sh } from '../../../../../src/base/command.ts'
import { copyOver } from '../../../../../src/steps/shared/host/files/swap.ts'
import { locally, scratch } from '../locally.ts'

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
    (dir) => run(sh('unpack-ranges.sh', { root: dir, lock: dir, part: 'part', to: '12' }, '0', '12')),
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
