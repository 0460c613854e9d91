// Without a token of its own, the endpoint of `da.tx_signer` gets `da.auth_token` (node.md: DA signer).
import { expect } from 'vitest'
import { configValues, mergeConfig } from '../../../src/evnode/config/text.ts'
import { day } from './days.ts'

const home = '/var/lib/ev-node'
const config = `${home}/config/evnode.yaml`

day("members with DA tokens of their own give the signer's endpoint the sequencer's token", async (today) => {
  const { files } = today.host('node-1')
  files.makeDirs(`${home}/keys/keyring-test`)
  files.write(`${home}/keys/keyring-test/payer.info`, 'a key')
  const signs = {
    'da.auth_token': 'of-the-sequencer',
    'da.tx_signer.enabled': true,
    'da.tx_signer.keyring_backend': 'test',
    // No simulated port takes a connection, and evha does not try a socket's file.
    'da.tx_signer.grpc_address': 'unix:///run/consensus.sock',
  }
  files.write(config, mergeConfig(files.read(config) ?? '', signs).text)
  const names = ['node-1', 'node-2', 'node-3']
  for (const name of names) today.host(name).files.write('/etc/da-token', `of-${name}\n`)
  today.set('node.da', { tokenFile: '/etc/da-token' })
  // The simulated node has no signer, so the run ends at its trial start, when the peers have their files.
  await today.expectExit(1, 'migrate RUNBOOK')
  for (const name of names.slice(1))
    expect(Object.fromEntries(configValues(today.host(name).files.read(config) ?? ''))).toMatchObject({
      'da.auth_token': `of-${name}`,
      'da.tx_signer.grpc_auth_token': 'of-the-sequencer',
    })
})
