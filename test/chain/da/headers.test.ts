import { expect, test } from 'vitest'
import { signedHeaders } from '../../../src/chain/da/headers.ts'
import type { DaClient } from '../../../src/evnode/da.ts'
import type { HeaderBlob } from '../../../src/evnode/da-blob.ts'

const check = { chainId: 'ours', proposerAddress: 'proposer', daNamespace: '00' }
const blob = (height: number, header: Partial<typeof check>, validSignature = true) =>
  ({ header: { ...check, ...header, height }, validSignature }) as unknown as HeaderBlob

test('a header on DA counts only when the proposer has signed it for this chain', async () => {
  const value = [
    blob(1, {}),
    blob(2, { chainId: 'testnet' }),
    blob(3, { proposerAddress: 'stranger' }),
    blob(4, {}, false),
  ]
  const da: Partial<DaClient> = { headerBlobs: () => Promise.resolve({ kind: 'ok', value }) }
  const answers = []
  for await (const [, answer] of signedHeaders({ facts: { check } }, da as DaClient, 1, 1))
    answers.push(answer)
  expect(answers).toMatchObject([{ kind: 'ok', value: [{ header: { height: 1 } }] }])
})
