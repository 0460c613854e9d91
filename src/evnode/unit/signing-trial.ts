import { quoteAll } from '../../base/quote.ts'
import { initArgv } from '../home.ts'
import { execQuote } from './exec-start.ts'
import type { Unit } from './file.ts'
import { nodeCommand } from './node-command.ts'
import { trialUnitText } from './trial.ts'

/** A signature covers the chain id, so a block of this chain is valid on no other. */
export const trialChain = 'evha-signing-trial'

/** The test application executes blocks itself. Any other may reach its executor at an address that evha does not know. */
export const hasOwnExecutor = ({ db }: { readonly db: string }) => db === 'testapp'

export interface SigningInput {
  /** The unit's real name. */
  readonly name: string
  /** Does not exist yet. */
  readonly home: string
  /** The settings of the KMS. */
  readonly kms: Readonly<Record<string, string>>
  /** `own`: inside the node. `evm`: the script `engine` plays it. null: unknown, so the node is not started. */
  readonly executes: 'own' | 'evm' | null
  readonly engine: string
}

/** The node has the host's network, so it must find no DA, no peer and no client there, and take no port. */
const apart = [
  '--evnode.node.aggregator=true',
  '--evnode.da.address=http://127.0.0.1:1',
  '--evnode.p2p.listen_address=/ip4/127.0.0.1/tcp/0',
  '--evnode.rpc.address=127.0.0.1:0',
  '--evnode.log.format=json',
]
const keptFlags = ['evm.jwt-secret-file', 'evm.genesis-hash', 'evm.fee-recipient']
const ofTheMember = /^(Exec\w+|Type|NotifyAccess|Standard(Input|Output|Error)\w*)$/

/** The words that start a throwaway chain, with the script `engine` in place of the unit's execution client. */
export function throwawayStart(
  unit: Unit,
  {
    binary,
    home,
    engine,
    blockMs,
  }: { binary: string; home: string; engine: string | undefined; blockMs: number },
): string[] {
  const ofClient = nodeCommand(unit)
    .flags.filter((flag) => keptFlags.includes(flag.name))
    .map((flag) => `--${flag.name}=${flag.value}`)
  const node = [
    binary,
    'start',
    '--home',
    home,
    ...apart,
    `--evnode.node.block_time=${blockMs}ms`,
    ...ofClient,
  ]
  return engine === undefined ? node : ['sh', engine, ...node]
}

/**
 * A unit with a member's user and environment, and so with its credentials. The node's `init` asks the KMS for the key
 * and makes a genesis for it; then the node signs blocks of that chain (node.md: KMS).
 */
export function signingUnit(unit: Unit, { name, home, kms, executes, engine }: SigningInput): string {
  const { binary } = nodeCommand(unit)
  const init = initArgv({ binary, home, chain: trialChain, signsByKms: kms })
  const start = [
    ...throwawayStart(unit, { binary, home, engine: executes === 'evm' ? engine : undefined, blockMs: 500 }),
    // At its stop a single sequencer would try its closed DA for 10 s (node.md: Stop).
    '--evnode.da.max_submit_attempts=1',
  ]
  // One process, so that the reason of either failure is in the log of the running unit.
  const both = ['/bin/sh', '-c', `${quoteAll(init)} && exec "$@"`, 'evha', ...start]
  const command = executes === null ? init : both
  return trialUnitText(unit, { name, besideLive: true }, (key) => !ofTheMember.test(key), [
    // For a launcher, which gives the member's credentials to no other container.
    `Environment=${execQuote(`EVHA_SIGNS_IN=${home}`)}`,
    `ExecStart=${command.map(execQuote).join(' ')}`,
    executes === null ? 'RemainAfterExit=yes' : 'RuntimeMaxSec=30',
    'StandardOutput=journal',
    'StandardError=journal',
  ])
}

/** Why the KMS refused a signature, by the node's log. */
export const refusedSignatureIn = (log: string): string | undefined =>
  /failed to sign header: ((?:[^"\\\n]|\\.){1,400})/.exec(log)?.[1]
