import { expect, test } from 'vitest'
import { type Identity, sharedWithProduction } from '../../../../src/steps/migrate/rehearse/identity.ts'

const production: Identity = {
  chainId: 'prod',
  signerPublicKey: 'K',
  genesisSha256: 'G',
  daNamespace: '00',
}
const throwaway: Identity = { chainId: 'stage', signerPublicKey: 'L', genesisSha256: 'H', daNamespace: '01' }

test("a staging chain with its own values is not production's", () => {
  expect(sharedWithProduction(throwaway, production)).toEqual([])
})

test.each<[keyof Identity, RegExp]>([
  ['signerPublicKey', /signing key is the production key/],
  ['genesisSha256', /genesis.json is the production genesis/],
  ['chainId', /chain id is the production one/],
  ['daNamespace', /DA namespace is the production namespace/],
])('the %s of production is refused', (key, says) => {
  expect(sharedWithProduction({ ...throwaway, [key]: production[key] }, production)).toEqual([
    expect.stringMatching(says),
  ])
})

test('an unknown value on one side does not match', () => {
  const unknown = { chainId: '', signerPublicKey: '', genesisSha256: '', daNamespace: '' }
  expect(sharedWithProduction(unknown, { ...production, ...unknown })).toEqual([])
})
