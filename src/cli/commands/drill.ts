import { type Command, InvalidArgumentError, Option } from 'commander'
import { usage } from '../../base/errors.ts'
import { drill } from '../../run/procedures/drill.ts'
import { loadRunbook } from '../../runbook/load.ts'
import { type AskedDrill, type Strike, strikes } from '../../steps/drill/facts.ts'
import { type DryRunOption, dryRunOption, startOrDryRun } from '../dry-run.ts'
import { everyIn } from '../every.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

interface Options extends DryRunOption {
  readonly rounds: number
  readonly every: number
  readonly by: Strike
  readonly node?: string
}

const roundsMax = 1_000

/** `evha drill RUNBOOK` */
export function addDrill(program: Command, act: Act): void {
  explain(program.command('drill'), 'test failovers: make a node fail, and measure the downtime', [
    ['evha drill runbook.yaml --by kill', 'kill the leader once'],
    [
      'evha drill runbook.yaml --rounds 20 --every 5m --by cut',
      'cut the leader off the network, twenty times',
    ],
    ['evha drill runbook.yaml --node node-3 --by reboot', 'reboot this node in place of the leader'],
  ])
    .argument('<runbook>', 'the runbook file')
    .option('--rounds <n>', 'how many failures to cause, one after the other', roundsIn, 1)
    .addOption(
      new Option('--every <time>', 'the time from the start of one round to the next, such as 30s or 5m')
        .argParser(everyIn)
        .default(60_000, '60s'),
    )
    .addOption(
      new Option('--by <way>', 'how the node fails; cut takes its network away for 20 s')
        .choices(strikes)
        .default('kill' satisfies Strike),
    )
    .option('--node <name>', 'the node that fails in each round (default: the leader)')
    .addOption(dryRunOption())
    .action((runbook: string, { rounds, every, by, node, dryRun }: Options) =>
      act((shared) => {
        const asked: AskedDrill = { rounds, everyMs: every, by, node: nodeIn(runbook, node) }
        return startOrDryRun(drill, runbook, { dryRun, asked }, shared)
      }),
    )
}

function roundsIn(written: string): number {
  const rounds = Number(written)
  if (Number.isInteger(rounds) && rounds >= 1 && rounds <= roundsMax) return rounds
  throw new InvalidArgumentError(`It is a whole number from 1 to ${roundsMax}.`)
}

function nodeIn(path: string, name: string | undefined): string | null {
  if (name === undefined) return null
  const names = loadRunbook(path).nodes.map((node) => node.name)
  if (names.includes(name)) return name
  throw usage(`--node ${name}: the runbook has no such node`, `it has ${names.join(', ')}`)
}
