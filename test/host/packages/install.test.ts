// evha's package installs, against an apt-get that notes its calls.
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { changes } from '../../../src/base/command.ts'
import { installHaproxy } from '../../../src/traffic/haproxy.ts'
import { locally, scratch } from '../locally.ts'

const locked = 'E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 7 (unattended-upgr)'

/** The first calls of apt-get fail with these errors. */
function installAfter(...errors: string[]) {
  const dir = scratch()
  const program = (name: string, text: string) =>
    writeFileSync(`${dir}/${name}`, `#!/bin/sh\n${text}`, { mode: 0o755 })
  writeFileSync(`${dir}/errors`, errors.join('\n'))
  program('sleep', ':')
  program(
    'apt-get',
    `cd ${dir}; echo "$1 $NEEDRESTART_SUSPEND" >> calls; ! sed -n "$(wc -l < calls)p" errors | grep . >&2`,
  )
  const ended = locally(changes('', ['env', `PATH=${dir}:/usr/bin:/bin`, ...installHaproxy]))
  return { ...ended, calls: readFileSync(`${dir}/calls`, 'utf8').trim().split('\n') }
}

test('an install waits for each lock of apt, and suspends needrestart', () => {
  expect(installAfter(locked, 'E: Unable to locate package haproxy', locked)).toMatchObject({
    code: 0,
    calls: ['install 1', 'install 1', 'update 1', 'update 1', 'install 1'],
  })
})

test('the wait ends, and names who has the lock', () => {
  expect(installAfter(...Array<string>(50).fill(locked))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('unattended-upgr'),
  })
})
