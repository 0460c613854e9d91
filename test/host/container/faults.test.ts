// Faults that the Docker of the test hosts does not have. Small scripts stand in for it.
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Command, changes, script } from '../../../src/base/command.ts'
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

/** Images are files with their settings, and the file `tag` holds the id of the one with the member's name. */
const withImages = `case $1$2 in
  imageinspect) case $5 in *:*) id=$(cat tag) ;; *) id=$5 ;; esac
    case $4 in *Entrypoint*) cat "$id.image" ;; *) cut -d ' ' -f 1 "$id.image" ;; esac ;;
  images*) ls | sed -n 's/.image$//p' ;;
  tag*) echo "$2" > tag ;;
  composeup) cat tag > container ;;
  inspect*) exit 1 ;;
esac`

test.each([
  ['this evha', 'layers entrypoint'],
  ['0.6.0', 'layers'],
])('the launcher makes a container only from the content that %s has pinned', (_, pinned) => {
  const { dir, spec, files, run } = hostWith({ docker: withImages })
  const image = `example/node:v2-evha-${hash('sha256', pinned).slice(0, 12)}`
  writeFileSync(spec.binary, launcherText(), { mode: 0o755 })
  writeFileSync(files.compose, `    image: "${image}"\nEVHA_WAITS: "${dir}/waits"\n`)
  writeFileSync(join(dir, 'foreign.image'), 'other entrypoint')
  writeFileSync(join(dir, 'tag'), 'foreign')
  const make = () => run(changes('make', [spec.binary, 'evha-make', 'start']))
  expect(make()).toMatchObject({ code: 1, stderr: expect.stringContaining(`has lost the image ${image}`) })
  expect(existsSync(join(dir, 'container'))).toBe(false)
  writeFileSync(join(dir, 'own.image'), 'layers entrypoint')
  expect(make().code).toBe(0)
  expect(readFileSync(join(dir, 'container'), 'utf8')).toBe('own\n')
})

test("Docker 29's `invalid IP` is no address", () => {
  const { dir, spec, files, run } = hostWith({
    docker: `case $1 in inspect) case $4 in down) echo 'invalid IP' ;; *) echo 172.18.0.2 ;; esac ;; events) sleep 1 ;; esac`,
    proxy: 'echo "$@"',
  })
  const addressOf = (name: string) =>
    run(changes('', script('. keep-address.sh\naddress_of "$1"', name))).stdout
  expect([addressOf('down'), addressOf('up')]).toEqual(['\n', '172.18.0.2\n'])
  writeFileSync(files.compose, '')
  // The watcher of events would end a process that has the launcher's id by then.
  const text = launcherText()
    .replace('kill $$', ':')
    .replace(/^for proxy in .*/m, `proxy=${dir}/bin/proxy`)
  writeFileSync(spec.binary, text, { mode: 0o755 })
  const reached = (name: string) => run(changes('', [spec.binary, 'evha-reach', name, '8545'])).stdout
  expect([reached('down'), reached('up')]).toEqual([
    '127.0.0.1:1\n',
    '--connections-max=4096 172.18.0.2:8545\n',
  ])
})
