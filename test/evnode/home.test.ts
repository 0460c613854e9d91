import { expect, test } from 'vitest'
import { homeFiles, initArgv } from '../../src/evnode/home.ts'

test('the files of a home are where the node puts them', () => {
  expect(homeFiles('/h')).toEqual({
    configDir: '/h/config',
    data: '/h/data',
    config: '/h/config/evnode.yaml',
    genesis: '/h/config/genesis.json',
    signer: '/h/config/signer.json',
    nodeKey: '/h/config/node_key.json',
  })
})

test('init makes a signer only with a passphrase or a KMS', () => {
  const node = { binary: '/b', home: '/h', chain: 'c' }
  expect(initArgv(node)).toEqual([
    '/b',
    'init',
    '--home',
    '/h',
    '--chain_id',
    'c',
    '--evnode.node.aggregator=false',
  ])
  expect(initArgv({ ...node, signsByKms: { 'signer.signer_type': 'kms' } }).slice(-2)).toEqual([
    '--evnode.node.aggregator=true',
    '--evnode.signer.signer_type=kms',
  ])
  expect(initArgv({ ...node, passphraseFile: '/p' }).slice(-3)).toEqual([
    '--evnode.node.aggregator=true',
    '--evnode.signer.passphrase_file',
    '/p',
  ])
})
