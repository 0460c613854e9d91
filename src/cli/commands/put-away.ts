import type { Command } from 'commander'
import { EvhaError } from '../../base/errors.ts'
import { commandOn } from '../../run/command-on.ts'
import { type HeldThere, type PutAwayReport, putAwayRun } from '../../run/hold/put-away.ts'
import { time } from '../../ui/figures.ts'
import { printable } from '../../ui/printable.ts'
import { terminalPassphrase } from '../../ui/terminal/passphrase.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import type { Act } from '../result.ts'
import { terminalOf, typedName } from '../typed-name.ts'

/** `evha put-away RUN` */
export function addPutAway(program: Command, act: Act): void {
  explain(program.command('put-away'), 'close a run whose hosts are gone; deletes nothing', [
    [
      'evha put-away my-chain-20260131T120000-a1b2',
      'try to reach the hosts, then ask you to type the chain id',
    ],
    ['evha put-away my-chain-20260131T120000-a1b2 --chain my-chain', 'the same without a terminal'],
  ])
    .argument('<run>', 'the id of the run')
    .option('--chain <chain-id>', 'the chain id of the run, instead of typing it')
    .action((run: string, { chain }: { chain?: string }) =>
      act(async (shared) => {
        const { stateDir } = shared
        const put = await putAwayRun(run, {
          stateDir,
          passphraseOf: terminalPassphrase(terminalOf(shared)),
          named: (_, wanted, hosts) =>
            chain === undefined
              ? typedName(shared, {
                  what: 'chain id',
                  says: [
                    ...hosts.map(hostLine),
                    `  Type the chain id (${printable(wanted)}) to put ${run} away. Then a new run can begin; the journal of this one stays.`,
                  ],
                  notNamed: (why) => notNamed(why, run, wanted, stateDir),
                })
              : Promise.resolve(chain),
        })
        return {
          exitCode: 0,
          json: jsonOf('putAway', put),
          text: textOf(put),
          last: [commandOn('report', run, stateDir)],
        }
      }),
    )
}

const hostLine = ({ host, why }: HeldThere) =>
  `  ${host}: ${why === null ? 'answers, and has nothing of the run' : printable(why)}`

const textOf = ({ run, at, by, hosts }: PutAwayReport) =>
  [
    `${run} was put away at ${time(at)} by ${printable(by)}; its journal and report stay as they are`,
    ...hosts.map(hostLine),
    '',
  ].join('\n')

const notNamed = (why: string | null, run: string, chain: string, stateDir: string) =>
  new EvhaError({
    kind: 'waiting',
    message: why === null ? 'nothing was put away' : `the chain id is missing: ${why}`,
    changedAnything: 'no',
    retryable: true,
    hint: `${commandOn('put-away', run, stateDir)} --chain ${chain}`,
  })
