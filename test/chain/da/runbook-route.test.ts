import { expect, test } from 'vitest'
import { changedDa, changedDaKeys } from '../../../src/chain/da/runbook-route.ts'
import { configValues, mergeConfig } from '../../../src/evnode/config/text.ts'
import { parseUnit } from '../../../src/evnode/unit/file.ts'
import type { NodeFiles } from '../../../src/host/systemd/started-node.ts'
import type { CommonContext } from '../../../src/step-kit/step.ts'
import { nodeIn } from '../../host/locally.ts'
import { type Answer, recording } from '../../remote/recording.ts'

const context = { run: '', signal: new AbortController().signal } as CommonContext
const files = {
  unit: parseUnit('[Service]\nExecStart=/usr/local/bin/testapp start --home /d/home\n'),
  configText: 'da:\n  address: http://127.0.0.1:7980\n  auth_token: first\n',
} as NodeFiles

/** `answer` is the host's when the runbook's token file is read. */
function keysWith(answer: Answer) {
  const spec = { ...nodeIn('/d'), da: { tokenFile: '/d/token' } }
  return changedDaKeys(context, { spec, remote: recording(spec.name, () => answer) }, files)
}

test.each<[string, Answer, string[]]>([
  ["has the member's token", { stdout: 'first\n' }, []],
  ['has another token', { stdout: 'second\n' }, ['da.auth_token']],
  ['is missing', { exitCode: 1 }, ['da.auth_token']],
])("the runbook's token file %s", async (_, answer, keys) => {
  expect(await keysWith(answer)).toEqual(keys)
})

test("a member that does not answer is not taken to have the runbook's DA", async () => {
  const silent = keysWith({
    kind: 'unknown',
    why: 'timeout',
    message: 'no answer in 30 s',
    durationMs: 30_000,
  })
  await expect(silent).rejects.toMatchObject({ kind: 'timeout' })
})

test.each([
  ['another DA node', 'http://own:26658', 'auth_token: first', 'first'],
  ['another DA node, where the first took no token', 'http://own:26658', 'namespace: n', 'evha-no-token'],
  ['another DA node, and the endpoint has its own', 'http://own:26658', 'tx_signer.grpc_auth_token: x', 'x'],
  ['the same DA node', 'http://proxy', 'auth_token: first', 'second'],
])("the token that a signer's endpoint gets after a new token of %s", async (_, address, line, token) => {
  const spec = { ...nodeIn('/d'), da: { address, tokenFile: '/d/token' } }
  const configText = `da:\n  address: http://poll@proxy\n  tx_signer.enabled: true\n  ${line}\n`
  const host = { spec, remote: recording(spec.name, () => ({ stdout: 'second\n' })) }
  const changes = await changedDa(context, host, { files: { ...files, configText } })
  const values = configValues(mergeConfig(configText, changes).text)
  expect(values.get('da.tx_signer.grpc_auth_token') ?? values.get('da.auth_token')).toBe(token)
})
