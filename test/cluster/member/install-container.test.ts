import { chmodSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { removeContainer } from '../../../src/cluster/member/install-container.ts'
import { launcherText } from '../../../src/host/container/launcher.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

/** The files that stay in the directory of a node's program, beside a compose file, after evha's own are removed. */
function leftBeside(program: string): readonly string[] {
  const dir = scratch()
  const { binary } = nodeIn(dir)
  const place = `${dir}/bin`
  mkdirSync(place)
  writeFileSync(binary, program)
  for (const file of ['docker-compose.yml', '.env']) writeFileSync(`${place}/${file}`, '')
  mkdirSync(`${dir}/shims`)
  writeFileSync(`${dir}/shims/docker`, '#!/bin/sh\n')
  chmodSync(`${dir}/shims/docker`, 0o755)
  vi.stubEnv('PATH', `${dir}/shims:${process.env['PATH']}`)
  const ended = locally(removeContainer({ binary }))
  vi.unstubAllEnvs()
  expect(ended).toMatchObject({ code: 0, stderr: '' })
  return existsSync(place) ? readdirSync(place).sort() : []
}

test("evha's files for a container are removed; a compose file beside a program of the host is the operator’s own", () => {
  expect(leftBeside(launcherText())).toEqual([])
  expect(leftBeside('\u007fELF')).toEqual(['.env', 'docker-compose.yml', 'node'])
})
