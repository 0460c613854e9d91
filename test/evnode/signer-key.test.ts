import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { publicKeyOfSeed } from '../../src/evnode/peer-id.ts'
import { openKey, sealKey } from '../../src/evnode/signer-key.ts'
import type { RemoteOps } from '../../src/step-kit/remote-ops.ts'
import { readNewPassphrase } from '../../src/steps/restart/new-passphrase.ts'

const real = readFileSync(join(import.meta.dirname, '../fixtures/evnode/homes/node-1/signer.json'), 'utf8')

test("a real node's key opens, and is the same key under a new passphrase", () => {
  const key = openKey(real, 'lab-passphrase') ?? expect.fail('it does not open')
  const publicKey = `"pub_key":"${publicKeyOfSeed(key.subarray(0, 32)).toString('base64')}"`
  const sealed = sealKey(key, 'new')
  for (const file of [real, sealed]) expect(file).toContain(publicKey)
  expect([openKey(sealed, 'new'), openKey(sealed, 'lab-passphrase'), openKey('{', 'new')]).toEqual([
    key,
    null,
    null,
  ])
})

test("a new passphrase is one line of text, without an editor's BOM and line end", async () => {
  const read = (bytes: Buffer) =>
    readNewPassphrase({ ops: { readHere: async (_: string) => bytes } as RemoteOps }, 'file')
  expect(await read(Buffer.from('\uFEFF nëw one\r\n'))).toBe('nëw one')
  const wrong = [
    ...[' \n', 'a\nb', 'a'.repeat(5_000)].map((text) => Buffer.from(text)),
    Buffer.from('ab', 'utf16le'),
    Buffer.from('ë', 'latin1'),
  ]
  for (const bytes of wrong) await expect(read(bytes)).rejects.toThrow('holds no passphrase')
})
