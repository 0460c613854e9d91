// Hosts with other programs than this machine's.
import { existsSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Command } from '../../../src/base/command.ts'
import { groundFindings } from '../../../src/check/preflight/ground-findings.ts'
import { readSurvey, surveyHost } from '../../../src/check/preflight/survey.ts'
import { bootId } from '../../../src/host/systemd/systemd.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

/** A host with the programs of /usr/bin, but for these: null for a missing one, or else its code. */
function hostWith(others: Readonly<Record<string, string | null>>) {
  const bin = scratch()
  for (const name of readdirSync('/usr/bin')) symlinkSync(`/usr/bin/${name}`, `${bin}/${name}`)
  for (const [name, code] of Object.entries(others)) {
    rmSync(`${bin}/${name}`, { force: true })
    if (code !== null) writeFileSync(`${bin}/${name}`, `#!/bin/sh\n${code}\n`, { mode: 0o755 })
  }
  const run = (command: Command) => locally({ ...command, argv: ['env', `PATH=${bin}`, ...command.argv] })
  const spec = nodeIn(scratch())
  const said = () => groundFindings(spec, readSurvey(run(surveyHost(spec)).stdout)).map(({ what }) => what)
  return { run, said }
}

test('check names each missing tool', () => {
  const names = ['getent', 'mkfifo', 'runuser', 'seq', 'tee', 'touch', 'truncate', 'useradd']
  expect(hostWith(Object.fromEntries(names.map((name) => [name, null]))).said()).toEqual(
    expect.arrayContaining(names.map((name) => `${name} is missing`)),
  )
})

test.each([
  ["echo 'systemd 239 (239-82.el8)'; echo +PAM", []],
  ['echo systemd 237', ['its systemd is version 237']],
  ['echo out of order >&2; exit 1', ['evha could not measure the version of its systemd: out of order']],
])('without systemd-id128, and with a systemctl that does `%s`, check says %j', (systemctl, expected) => {
  const said = hostWith({ systemctl, 'systemd-id128': null }).said()
  expect(said.filter((what) => what.includes('systemd'))).toEqual(expected)
})

const kernels = '/proc/sys/kernel/random/boot_id'

test.runIf(existsSync(kernels))('without systemd-id128 the boot id has the same form', () => {
  expect(hostWith({ 'systemd-id128': null }).run(bootId())).toEqual({
    code: 0,
    stdout: readFileSync(kernels, 'utf8').replaceAll('-', ''),
    stderr: '',
  })
})
