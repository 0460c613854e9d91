import type { Command } from 'commander'
import { usage } from '../../base/errors.ts'
import { repair } from '../../run/procedures/repair.ts'
import { loadRunbook } from '../../runbook/load.ts'
import type { AskedRepair } from '../../steps/repair/facts.ts'
import { type DryRunOption, dryRunOption, startOrDryRun } from '../dry-run.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'

interface Options extends DryRunOption {
  readonly without?: readonly string[]
}

const collect = (value: string, before: readonly string[] = []) => [...before, value]

/** `evha repair RUNBOOK NODE` */
export function addRepair(program: Command, act: Act): void {
  explain(program.command('repair'), 'find out why a node is out of the cluster, and bring it back', [
    ['evha repair runbook.yaml node-3', 'show what is wrong, ask once, then repair it'],
  ])
    .argument('<runbook>', 'the runbook file')
    .argument('<node>', 'the node to repair, by its name in the runbook')
    .option('--without <name>', 'another node that is down and will stay down; repeatable', collect)
    .addOption(dryRunOption())
    .action((runbook: string, node: string, { without = [], dryRun }: Options) =>
      act((shared) => {
        const asked = askedIn(runbook, node, without)
        return startOrDryRun(repair, runbook, { dryRun, asked }, shared)
      }),
    )
}

export function refuseUnknownNodes(path: string, given: readonly string[]): void {
  const names = loadRunbook(path).nodes.map(({ name }) => name)
  const unknown = given.find((name) => !names.includes(name))
  if (unknown !== undefined) throw usage(`the runbook has no node ${unknown}`, `it has ${names.join(', ')}`)
}

function askedIn(path: string, node: string, without: readonly string[]): AskedRepair {
  refuseUnknownNodes(path, [node, ...without])
  if (without.includes(node))
    throw usage(
      `${node} is the node to repair, so --without cannot name it`,
      'name another node with --without, or none',
    )
  return { node, without }
}
