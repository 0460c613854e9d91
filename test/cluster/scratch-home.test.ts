// A node on trial has the chain's key, so its genesis must keep it from signing.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { installScratch } from '../../src/cluster/member/trial/future-unit.ts'
import { scratchOf, type TrialContext } from '../../src/cluster/member/trial/trial.ts'
import { homeFiles } from '../../src/evnode/home.ts'
import { configPath, genesisPath } from '../../src/host/systemd/unit-files.ts'
import { fixture } from '../evnode/fixture.ts'
import { nodeIn, scratch } from '../host/locally.ts'

function scratchWith(genesis: string) {
  const spec = { ...nodeIn(scratch()), user: '' }
  mkdirSync(dirname(configPath(spec)), { recursive: true })
  writeFileSync(configPath(spec), '')
  writeFileSync(genesisPath(spec), genesis)
  const [program, ...args] = installScratch({ besideLive: false } as TrialContext, spec).argv
  expect(spawnSync(program, args, { encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' })
  expect(readFileSync(genesisPath(spec), 'utf8')).toBe(genesis)
  return { real: genesisPath(spec), onTrial: homeFiles(scratchOf(spec)).genesis }
}

test("a trial's chain is the real one, but begins in the year 2200", () => {
  const genesis = fixture('homes/node-1/genesis.json')
  expect(JSON.parse(readFileSync(scratchWith(genesis).onTrial, 'utf8'))).toEqual({
    ...JSON.parse(genesis),
    start_time: '2200-01-01T00:00:00Z',
  })
})

test("root copies no other file for the node's user", () => {
  const { real, onTrial } = scratchWith('{"priv_key": "secret"}')
  expect(readlinkSync(onTrial)).toBe(real)
})
