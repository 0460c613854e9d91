import type { LabHost } from '../../../lab/layout.ts'
import { quote } from '../../base/quote.ts'
import { type Row, twoColumns } from '../columns.ts'
import { printable } from '../printable.ts'

/** What `evha init` needs to log in to a host of a lab. */
type ShownLabHost = Pick<LabHost, 'ssh' | 'raftPort'>

/** A running lab, for its description. */
export interface ShownLab {
  readonly chain: string
  readonly runbook: string
  /** The parent of the host directories. */
  readonly root: string
  readonly hosts: readonly ShownLabHost[]
  readonly standIn: boolean
  readonly evm?: object
  readonly txUrl?: string
  /** Its hosts have no chain yet. */
  readonly bare?: true
}

/** The lab in a few lines, with the next commands to type; `stateDir` is null for the default one. */
export function labText(lab: ShownLab, stateDir: string | null): string {
  const where = stateDir === null ? '' : ` --state-dir ${quote(stateDir)}`
  const rows: Row[] = [
    ['chain', printable(lab.chain)],
    ['hosts', `${lab.hosts.length}, with ${lab.standIn ? 'simulated' : 'real'} nodes`],
    ['runbook', lab.runbook],
    ['files', lab.root],
  ]
  const on = (verb: string) => `evha ${verb} ${quote(lab.runbook)}${where}`
  const next: Row[] =
    lab.bare === true
      ? [['start a chain there:', on('bootstrap')]]
      : [
          ...(lab.txUrl === undefined
            ? []
            : [
                lab.evm === undefined
                  ? (['send a transaction:', `curl -d key=value ${lab.txUrl}`] as const)
                  : (['JSON-RPC for wallets:', lab.txUrl] as const),
              ]),
          ['dry run:', on('plan')],
          ['migrate the chain:', on('migrate')],
          ['write a runbook yourself, as for your own hosts:', initOn(lab)],
        ]
  return [
    'the lab runs',
    ...twoColumns(rows, Number.POSITIVE_INFINITY),
    ...next.flatMap(([says, command]) => [says, `  ${command}`]),
    '',
  ].join('\n')
}

function initOn({ hosts }: ShownLab): string {
  const [source, ...peers] = hosts
  if (source === undefined) return 'evha init'
  const login = ({ ssh }: ShownLabHost) => quote(`${ssh.user}@${ssh.host}:${ssh.port}`)
  return [
    'evha init',
    `--source ${login(source)}`,
    ...peers.map((peer) => `--peer ${login(peer)}`),
    `--identity ${quote(source.ssh.identityFile)}`,
    `--known-hosts ${quote(source.ssh.knownHostsFile)}`,
    `--raft-port ${source.raftPort}`,
    '--out my-chain.yaml',
  ].join(' ')
}

export const labDownText = 'the lab is down\n'

export const noLabText = (stateDir: string) => `no lab runs in ${stateDir}; start one with \`evha lab up\`\n`
