#!/usr/bin/env node
import { readFileSync } from 'node:fs'
import type { Server } from 'node:http'
import { parseArgs } from 'node:util'
import { isObject } from '../../src/evnode/json.ts'
import { jwtSecretIn } from '../../src/evnode/rpc/engine-token.ts'
import { listening } from '../standin/rpc/http.ts'
import { blockHash, genesisBlock } from './block.ts'
import { Chain } from './chain.ts'
import { clientOptions, flag } from './command-line.ts'
import { engineMethods } from './engine-methods.ts'
// The stand-in execution client of evha's lab: the parts of ev-reth that an ev-node uses, with ev-reth's flags. It
// executes nothing.
import type { Client } from './methods.ts'
import { adminMethods, ethMethods } from './methods.ts'
import { Network } from './network.ts'
import { Pool } from './pool.ts'
import { rpcServer, serveSocket } from './server.ts'
import { tokenProblem } from './token.ts'

const [command = '', ...words] = process.argv.slice(2)
try {
  if (command === 'genesis-hash') process.stdout.write(`${blockHash(genesisBlock(genesisIn(words[0])))}\n`)
  else if (command === '--version') process.stdout.write('ev-reth stand-in\n')
  else if (command === 'node') await serve(words)
  else throw new Error('usage: ev-reth node --datadir DIR --chain GENESIS --authrpc.jwtsecret FILE [...]')
} catch (thrown) {
  process.stderr.write(`Error: ${thrown instanceof Error ? thrown.message : String(thrown)}\n`)
  process.exit(1)
}

async function serve(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...clientOptions,
      // ev-reth's option for old states; the stand-in drops the blocks as well.
      'prune.account-history.distance': flag(''),
      // ev-reth always needs `--engine.always-process-…` to build on an older block. The stand-in does only with this one.
      'client.strict': { type: 'boolean', default: false },
      'client.version': flag('ev-reth-stand-in/v1.0.0'),
    },
  })
  const secret = jwtSecretIn(readFileSync(values['authrpc.jwtsecret'], 'utf8'))
  if (secret === undefined) throw new Error(`no secret of 32 bytes in hex in ${values['authrpc.jwtsecret']}`)
  const genesis = genesisIn(values.chain)
  const config = isObject(genesis['config']) ? genesis['config'] : {}
  const chain = new Chain(
    values.datadir,
    genesisBlock(genesis),
    Number(values['prune.account-history.distance'] || Number.POSITIVE_INFINITY),
  )
  const pool = new Pool(chain)
  const network = new Network(pool, {
    datadir: values.datadir,
    genesis: blockHash(chain.genesis),
    trusted: values['trusted-peers'],
    isTrustedOnly: values['trusted-only'],
    gossips: !values['disable-tx-gossip'],
  })
  network.hears = values['debug.startup-sync-state-idle']
  const client: Client = {
    chain,
    pool,
    network,
    config,
    chainId: Number(config['chainId'] ?? 1),
    version: values['client.version'],
    buildsBelowHead:
      !values['client.strict'] || values['engine.always-process-payload-attributes-on-canonical-head'],
    goesBackFar: values['engine.always-process-payload-attributes-on-canonical-head'],
  }
  const eth = ethMethods(client)
  const all = { ...eth, ...adminMethods(client) }
  await network.listen(values.addr, Number(values.port))
  if (values.ipcdisable !== true) await serveSocket(all, values.ipcpath)
  const servers: Server[] = [
    rpcServer(values['http.api'].split(',').includes('admin') ? all : eth),
    rpcServer({ ...eth, ...engineMethods(client) }, ({ headers }) =>
      tokenProblem(headers.authorization, secret.reveal()),
    ),
  ]
  const [http, engine] = servers
  if (http !== undefined)
    await listening(http, { host: values['http.addr'], port: Number(values['http.port']) })
  if (engine !== undefined)
    await listening(engine, { host: values['authrpc.addr'], port: Number(values['authrpc.port']) })
  process.stderr.write(
    `a stand-in for an execution client, made for the lab of evha: head ${Number(client.chain.head.number)}\n`,
  )
  process.on('SIGUSR2', () => {
    client.rejects = true
  })
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(0))
}

function genesisIn(file: string | undefined): Record<string, unknown> {
  const read: unknown = JSON.parse(readFileSync(file ?? '', 'utf8'))
  if (!isObject(read)) throw new Error(`no genesis in ${file}`)
  return read
}
