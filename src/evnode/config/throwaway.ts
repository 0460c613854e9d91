import { hash } from 'node:crypto'
import { type ExecutionClient, executionFlags } from '../execution.ts'
import type { NodeConfig } from './config.ts'
import type { ConfigChanges } from './text.ts'

/** The place of a new single sequencer. */
export interface SinglePlace {
  readonly binary: string
  readonly home: string
  readonly passphraseFile: string
  /** host:port. */
  readonly rpc: string
  readonly address: string
  readonly p2pPort: number
  readonly daAddress: string
  readonly daNamespace: string
  /** Its flags about the execution client; absent without one. */
  readonly execution?: ExecutionClient
}

/** The settings that decide how the node behaves in a cutover, without places, keys and addresses. */
export interface Settings {
  readonly blockTimeMs: number
  readonly lazyMode: boolean
  readonly lazyIntervalMs: number
  readonly maxPending: number
}

export function settingsOf(config: NodeConfig): Settings {
  const { blockTimeMs, lazyMode, lazyIntervalMs, maxPending } = config
  return { blockTimeMs, lazyMode, lazyIntervalMs, maxPending }
}

/** sha256, hex, over the settings. */
export function settingsDigest(config: NodeConfig): string {
  return hash('sha256', JSON.stringify(settingsOf(config)))
}

/** A chain with one block a second, as in the public guides. */
export const plainSettings: Settings = {
  blockTimeMs: 1_000,
  lazyMode: false,
  lazyIntervalMs: 60_000,
  maxPending: 0,
}

/** The changes to the evnode.yaml from `init` for a sequencer that runs alone. */
export function singleConfig(place: SinglePlace, settings: Settings): ConfigChanges {
  const host = place.address.includes(':') ? 'ip6' : 'ip4'
  return {
    'node.aggregator': true,
    'node.block_time': `${settings.blockTimeMs}ms`,
    'node.lazy_mode': settings.lazyMode,
    'node.lazy_block_interval': `${settings.lazyIntervalMs}ms`,
    'node.max_pending_headers_and_data': settings.maxPending,
    'da.address': place.daAddress,
    'da.namespace': place.daNamespace,
    'rpc.address': place.rpc,
    'p2p.listen_address': `/${host}/${place.address}/tcp/${place.p2pPort}`,
    'signer.signer_path': `${place.home}/config`,
  }
}

/** A unit like that of an operator's single sequencer; `user` '' for root. */
export function singleUnit(
  {
    binary,
    home,
    passphraseFile,
    execution,
  }: Pick<SinglePlace, 'binary' | 'home' | 'passphraseFile' | 'execution'>,
  user: string,
): string {
  return `[Unit]
Description=ev-node sequencer
Wants=network-online.target
After=network-online.target

[Service]
${user === '' ? '' : `User=${user}\n`}ExecStart=${binary} start --home ${home} --evnode.node.aggregator=true \\
  ${passphraseFile === '' ? '' : `--evnode.signer.passphrase_file ${passphraseFile} `}--evnode.log.format json${execution === undefined ? '' : clientWords(execution)}
Restart=on-failure
RestartSec=1s
TimeoutStopSec=40s

[Install]
WantedBy=multi-user.target
`
}

/** Only flags can name a client (node.md: Client settings). */
const clientWords = (client: ExecutionClient): string =>
  Object.entries({
    ...executionFlags(client),
    'evm.genesis-hash': client.genesisHash,
    'evm.fee-recipient': client.feeRecipient,
  })
    .map(([name, value]) => ` \\\n  --${name} ${value}`)
    .join('')

/** A directory beside the databases that no node opens, for files that make the copy as large as a real one. */
export const ballastDir = (home: string) => `${home}/data/rehearsal-ballast`

/** Gives a throwaway node the chain's way to begin a block. */
export const lazyFlag = ({ lazyMode }: Pick<NodeConfig, 'lazyMode'>) => `--evnode.node.lazy_mode=${lazyMode}`
