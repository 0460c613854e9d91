import { proposerAddressOf } from '../../src/evnode/signer.ts'
import { heightOf } from './chain.ts'
import { junk } from './node.ts'
import type { Waits } from './shell/soon.ts'
import { isThrowawayHome, rewordsItsStop } from './throwaway-node.ts'
import type { Call } from './tools/call.ts'

/** The node's binary, run by hand: `version`, `init`, and the rollback that only reports a height. */
export function* nodeProgram({ host, io }: Call, args: readonly string[]): Waits<number> {
  yield host.sim.random.between(20, 60) * host.slowness
  const home = args[args.indexOf('--home') + 1] ?? ''
  if (
    [null, junk].includes(host.files.read(host.spec.binary)) ||
    host.files.read(`${home}/config/evnode.yaml`) === junk
  ) {
    io.err.write('the program or its configuration cannot be loaded\n')
    return 1
  }
  switch (args[0]) {
    case 'version':
      io.out.write('testapp simulated\n')
      return 0
    case 'init':
      for (const dir of ['config', 'data']) host.files.makeDirs(`${home}/${dir}`)
      host.files.write(`${home}/config/node_key.json`, nodeKey(host.name))
      host.files.write(`${home}/config/evnode.yaml`, 'db_path: data\n')
      newChain(args[args.indexOf('--chain_id') + 1] ?? '')
      return 0
    case 'rollback':
      return isThrowawayHome(home) ? askThrowaway() : rollback()
    default:
      throw new Error(`nobody has modelled the node's ${args.join(' ')}`)
  }

  /** Makes a different key each time. */
  function newChain(chain: string): void {
    const key = Buffer.alloc(32, `key ${host.nextPid()} of ${host.name}`)
    const genesis = {
      chain_id: chain,
      proposer_address: proposerAddressOf(key),
      initial_height: 1,
      da_start_height: 0,
      start_time: '2026-01-01T00:00:00Z',
    }
    host.files.write(`${home}/config/genesis.json`, `${JSON.stringify(genesis)}\n`)
    host.files.write(
      `${home}/config/signer.json`,
      `${JSON.stringify({ pub_key: key.toString('base64'), priv_key: 'secret' })}\n`,
    )
  }

  function askThrowaway(): number {
    if (args.at(-1) === '1') {
      if (!host.files.read(host.spec.binary)?.includes(rewordsItsStop)) return 0
      io.err.write('cannot roll back below the finalized height\n')
      return 1
    }
    return refuse(Number(host.files.read(`${home}/data/testapp/height`)))
  }

  function refuse(height: number): number {
    io.err.write(
      `failed to rollback ev-node state: current height ${height} is already less than or equal to rollback height 18446744073709551615\n`,
    )
    return 1
  }

  function rollback(): number {
    if (args[args.indexOf('--height') + 1] !== '18446744073709551615')
      throw new Error('a rollback that would delete blocks')
    const lock = `${home}/data/testapp`
    const holder = {}
    if (!host.files.isDir(lock) || !host.lock(lock, holder)) {
      io.err.write(
        'Cannot acquire directory lock on the store.  Another process is using this Badger database.\n',
      )
      return 1
    }
    host.unlock(holder)
    const content = host.files.read(`${lock}/000001.vlog`) ?? 'store 0 0'
    // Opening the database rewrites its files, but not their data.
    if (host.files.exists(`${lock}/000001.vlog`)) host.files.write(`${lock}/000001.vlog`, content)
    if (content.startsWith('torn')) {
      io.err.write('failed to open the database: it is corrupt\n')
      return 1
    }
    return refuse(heightOf(host.sim.chain.store(Number(content.split(' ')[1]))))
  }
}

export const nodeKey = (name: string): string => {
  const bytes = Buffer.alloc(32, name)
  return JSON.stringify({ priv_key: bytes.toString('base64'), pub_key: bytes.toString('base64') })
}
