import { resolve } from 'node:path'
import { rethrowIfStopped } from '../../../base/errors.ts'
import { quote, quoteAll } from '../../../base/quote.ts'
import { type NewChainRequest, newChainRunbook, withOwnAddresses } from '../../../operate/init/init-new.ts'
import { printable } from '../../../ui/printable.ts'
import type { TerminalSettings } from '../../../ui/terminal/approver.ts'
import { terminalPassphrase } from '../../../ui/terminal/passphrase.ts'
import { withHostKeys } from '../../host-keys.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Result } from '../../result.ts'
import { given, withCommand } from './again.ts'
import { newFile, writeNew } from './file.ts'

export interface NewChainOptions {
  readonly chain?: string
  readonly da?: string
  readonly binary?: string
  readonly peer?: readonly string[]
  readonly db?: string
  readonly out?: string
  readonly identity?: string
  readonly knownHosts?: string
}

/** How `init` asks for missing flags. */
export interface Asking {
  asked(flag: string, question: string): Promise<string>
  hosts(): Promise<readonly string[]>
  out(): Promise<string>
}

/** `evha init --new`: writes the runbook of a new chain. Its hosts need not exist yet. */
export async function initNew(
  options: NewChainOptions,
  asking: Asking,
  terminal: TerminalSettings,
): Promise<Result> {
  if (options.out !== undefined) newFile(options.out)
  const { identity, knownHosts } = options
  const request: NewChainRequest = {
    chain: options.chain ?? (await asking.asked('--chain', 'the id of the new chain')),
    hosts: options.peer ?? (await asking.hosts()),
    binary:
      options.binary ?? (await asking.asked('--binary', "the node's program on the first host, a path")),
    da: options.da ?? (await asking.asked('--da', 'the DA node, http://HOST:PORT')),
    ...(options.db === undefined ? {} : { db: options.db }),
    keys: {
      ...(identity === undefined ? {} : { identityFile: resolve(identity) }),
      ...(knownHosts === undefined ? {} : { knownHostsFile: resolve(knownHosts) }),
    },
  }
  const file = options.out ?? (await asking.out())
  const path = newFile(file)
  const assumed: string[] = []
  const ask = terminalPassphrase(terminal)
  const hosts = await withHostKeys(terminal, () => withOwnAddresses(request, ask)).catch(
    (thrown: unknown) => {
      rethrowIfStopped(thrown)
      assumed.push(`each host has the address of its login; evha could not ask: ${printable(thrown.message)}`)
      return request.hosts
    },
  )
  const text = await newChainRunbook({ ...request, hosts }, file).catch((thrown: unknown) => {
    throw withCommand(thrown, commandOf(request, file))
  })
  writeNew(path, text)
  return {
    exitCode: 0,
    json: jsonOf('init', { file: path, chain: request.chain, found: [], assumed, warnings: [] }),
    text: `${path}\n`,
    last: [
      ...assumed.map((one) => `assumed: ${one}`),
      'written. Read it, then continue with:',
      `  evha check ${quote(path)}`,
    ],
  }
}

function commandOf({ chain, da, hosts, binary, db, keys }: NewChainRequest, out: string): string {
  return quoteAll([
    'evha',
    'init',
    '--new',
    ...given('--chain', chain),
    ...hosts.flatMap((host) => given('--peer', host)),
    ...given('--binary', binary),
    ...given('--da', da),
    ...given('--db', db),
    ...given('--out', out),
    ...given('--identity', keys.identityFile),
    ...given('--known-hosts', keys.knownHostsFile),
  ])
}
