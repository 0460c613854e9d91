import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { ownDir } from '../../../src/host/files/made.ts'
import { genesisPath, nodeKeyPath, signerPath } from '../../../src/host/systemd/unit-files.ts'
import type { NodeSpec } from '../../../src/runbook/node-spec.ts'
import { makeChain } from '../../../src/steps/bootstrap/init-chain.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

/** A node whose `init` makes another key each time, like the real one. */
function bareHost(): NodeSpec {
  const spec = nodeIn(scratch())
  for (const dir of [`${spec.home}/config`, ownDir(spec), spec.binary.replace(/\/[^/]*$/, '')])
    mkdirSync(dir, { recursive: true })
  writeFileSync(
    spec.binary,
    `#!/bin/sh
# init --home DIR
mkdir -p "$3/config"
cd "$3/config"
key=$(head -c 8 /dev/urandom | sha256sum)
for file in node_key.json signer.json evnode.yaml; do echo "$file $key" > "$file"; done
if [ -e ../../fails ]; then echo 'no room' >&2; exit 1; fi
echo "genesis $key" > genesis.json
echo '  "da_start_height": 0,' >> genesis.json
`,
  )
  chmodSync(spec.binary, 0o755)
  return spec
}

const make = (spec: NodeSpec) => locally(makeChain(spec, '', 'demo', 4711))
const keyIn = (path: string) => readFileSync(path, 'utf8').split(' ')[1]

test('the first key stays, however often the step runs', () => {
  const spec = bareHost()
  expect(make(spec)).toMatchObject({ code: 0, stderr: '' })
  const key = keyIn(signerPath(spec))
  expect(make(spec).code).toBe(0)
  expect(keyIn(signerPath(spec))).toBe(key)
  expect(keyIn(genesisPath(spec))).toBe(key)
  expect(readdirSync(spec.home)).toEqual(['config'])
  expect(readFileSync(genesisPath(spec), 'utf8')).toContain('"da_start_height": 4711,')
})

test('an init that fails halfway leaves nothing in the home, and the next one is complete', () => {
  const spec = bareHost()
  writeFileSync(`${spec.home}/fails`, '')
  expect(make(spec)).toMatchObject({ code: 1, stderr: 'no room\n' })
  expect(existsSync(signerPath(spec))).toBe(false)
  rmSync(`${spec.home}/fails`)
  expect(make(spec).code).toBe(0)
  expect(keyIn(genesisPath(spec))).toBe(keyIn(signerPath(spec)))
})

test('interrupted between two files, it continues with the same key', () => {
  const spec = bareHost()
  make(spec)
  const key = keyIn(signerPath(spec))
  // The state after the host died at the second link.
  const made = `${spec.home}/evha-init`
  mkdirSync(`${made}/config`, { recursive: true })
  for (const file of readdirSync(`${spec.home}/config`))
    writeFileSync(`${made}/config/${file}`, readFileSync(`${spec.home}/config/${file}`))
  writeFileSync(`${made}/whole`, '')
  for (const path of [genesisPath(spec), `${spec.home}/config/evnode.yaml`]) rmSync(path)
  expect(make(spec).code).toBe(0)
  for (const path of [genesisPath(spec), signerPath(spec), nodeKeyPath(spec)]) expect(keyIn(path)).toBe(key)
})
