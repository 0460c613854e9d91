import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { publicSecretFindings } from '../../../../src/check/preflight/clients/public-secret.ts'
import type { CommonContext } from '../../../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../../../host/locally.ts'
import { recording } from '../../../remote/recording.ts'

/** From ev-node v1.2.3 and v1.6.0, apps/evm/jwttoken/jwt.hex. */
const published = 'f747494bb0fb338a0d71f5f9fe5b5034c17cc988c229b59fd71e005ee692e9bf'

test.each([
  ["ev-node's own", `${published}\n`, ['client-api-exposed']],
  ['the same in another spelling', `0x${published.toUpperCase()}`, ['client-api-exposed']],
  ['a private one', 'ab'.repeat(32), []],
  ['no file', null, []],
])('the secret of the Engine API: %s', async (_, text, ids) => {
  const jwtSecretFile = join(scratch(), 'jwt.hex')
  if (text !== null) writeFileSync(jwtSecretFile, text)
  const remote = recording('node-1', (command) => ({ stdout: locally(command).stdout }))
  const found = await publicSecretFindings(
    {} as CommonContext,
    { spec: nodeIn('/x'), remote },
    { jwtSecretFile },
  )
  expect(found.map(({ id }) => id)).toEqual(ids)
  expect(JSON.stringify(found)).not.toContain(published)
})
