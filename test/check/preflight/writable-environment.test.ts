import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { Secret } from '../../../src/base/secret.ts'
import {
  writableEnvironment,
  writableIn,
} from '../../../src/check/preflight/as-member/writable-environment.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import type { CommonContext } from '../../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

test.each([
  [['640 0:999 /etc/env', '755 0:0 /etc'], null],
  [['600 999:999 /etc/env', '755 0:0 /etc'], '/etc/env has the mode 600, and belongs to 999:999'],
  [['660 0:999 /etc/env', '755 0:0 /etc'], '/etc/env has the mode 660, and belongs to 0:999'],
  [['600 0:0 /home/env', '755 999:999 /home'], '/home has the mode 755, and belongs to 999:999'],
  [['600 0:0 /tmp/env', '1777 0:0 /tmp'], null],
  [['absent', '1777 0:0 /tmp'], '/tmp has the mode 1777, and belongs to 0:0'],
])('who can write %j', (lines, writable) => {
  expect(writableIn(['0:0', ...lines].join('\n'))).toBe(writable)
})

test('a file of variables, a link to one, and a directory of libraries block when others can write them', async () => {
  const root = scratch()
  mkdirSync(`${root}/open`)
  chmodSync(`${root}/open`, 0o777)
  for (const file of ['safe', 'open/env']) writeFileSync(`${root}/${file}`, '', { mode: 0o600 })
  symlinkSync(`${root}/open/env`, `${root}/link`)
  const remote = recording('node-1', (command) => {
    const { code, stdout } = locally(command)
    return { exitCode: code, stdout }
  })
  const files = ['safe', 'missing', 'link', 'open/missing'].map((file) => `EnvironmentFile=-${root}/${file}`)
  const parsed = parseUnit(`[Service]\n${files.join('\n')}\n`)
  const variables = new Map([['LD_LIBRARY_PATH', new Secret(`/usr/lib:${root}/open`)]])
  const unit = { ...parsed, surroundings: { ...parsed.surroundings, variables } }
  const findings = await writableEnvironment({} as CommonContext, { spec: nodeIn('/d'), remote }, unit)
  expect(findings.map(({ what }) => /write (\S+),/.exec(what)?.[1])).toEqual(
    ['link', 'open/missing', 'open'].map((path) => `${root}/${path}`),
  )
})
