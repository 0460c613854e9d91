// Faults that the Docker of the test hosts does not have. Small scripts stand in for it.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Command, changes } from '../../../src/base/command.ts'
import { compareImage } from '../../../src/cluster/member/version/install-image.ts'
import { containerFiles, launcherText } from '../../../src/host/container/launcher.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

function hostWith(programs: Readonly<Record<string, string>>) {
  const dir = scratch()
  const bin = join(dir, 'bin')
  mkdirSync(bin)
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(bin, name), `#!/bin/sh\ncd ${dir}\n${text}\n`, { mode: 0o755 })
  const run = (command: Command) =>
    locally({ ...command, argv: ['env', `PATH=${bin}:/usr/bin:/bin`, ...command.argv] })
  return { dir, spec: nodeIn(dir), files: containerFiles(bin), run }
}

test('Compose v1 gets no container to replace, because it would crash on Docker 26', () => {
  const { dir, spec, files, run } = hostWith({
    docker: 'case $1 in compose) exit 1 ;; rm) rm container ;; esac',
    'docker-compose': `[ ! -e container ] || { echo "KeyError: 'ContainerConfig'" >&2; exit 1; }; echo new > container`,
  })
  writeFileSync(spec.binary, launcherText(), { mode: 0o755 })
  writeFileSync(files.compose, `EVHA_WAITS: "${dir}/waits"\n`)
  writeFileSync(join(dir, 'container'), 'old\n')
  expect(run(changes('make', [spec.binary, 'evha-make', 'start']))).toMatchObject({ code: 0, stderr: '' })
  expect(readFileSync(join(dir, 'container'), 'utf8')).toBe('new\n')
})

test('a member that runs another content than the wanted one is noticed', () => {
  const { spec, files, run } = hostWith({ docker: 'echo old layers' })
  expect(run(compareImage(spec)), 'no image was installed there').toMatchObject({ code: 0, stdout: '' })
  writeFileSync(files.wanted, `${'ab'.repeat(32)}\n`)
  expect(run(compareImage(spec))).toMatchObject({ code: 0, stdout: 'differs\n' })
})
