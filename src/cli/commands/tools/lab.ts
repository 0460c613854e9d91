import { existsSync } from 'node:fs'
import { type Command, InvalidArgumentError, Option } from 'commander'
import type { LabOptions } from '../../../../lab/up.ts'
import { stateDirectory } from '../../../journal/runs.ts'
import { labDownText, labText, noLabText } from '../../../ui/text/lab.ts'
import { explain } from '../../help.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Act } from '../../result.ts'

/** `evha lab up|down|status`; the lab's own modules are loaded only when needed. */
export function addLab(program: Command, act: Act): void {
  const lab = explain(program.command('lab'), 'run simulated hosts and nodes on this machine, to try evha', [
    ['evha lab up', 'start a chain with a block each second; it keeps running'],
    ['evha lab down', 'remove it'],
  ])
  addUp(lab, act)
  addStatus(lab, act)
  addDown(lab, act)
}

function addUp(lab: Command, act: Act): void {
  explain(lab.command('up'), 'start a lab, and leave it running', [
    ['evha lab up --nodes 3', 'three hosts in place of five'],
    ['evha lab up --fast', 'a block every 100 ms; its timings are not realistic'],
    ['evha lab up --rtt 10', 'hosts that are 10 ms away'],
    ['evha lab up --bare', 'hosts without a chain, for `evha bootstrap`'],
  ])
    .addOption(new Option('--nodes <n>', 'how many hosts').choices(['3', '5', '7']).default('5'))
    .option('--fast', 'make a block every 100 ms, and shorten the waits to match', false)
    .option('--bare', "hosts with the node's binary and DA, and without a chain", false)
    .option('--evm', 'an EVM chain, with an execution client on each host', false)
    .option('--no-proxy', 'leave the proxy out, so that users send straight to node-1')
    .addOption(
      new Option(
        '--rtt <ms>',
        'delay every SSH connection by this round trip, 0 to 1000 ms; the links between nodes stay fast',
      )
        .argParser(milliseconds)
        .default(0),
    )
    .action(
      ({
        nodes,
        rtt,
        ...wanted
      }: Pick<LabOptions, 'fast' | 'evm' | 'bare' | 'proxy'> & { nodes: string; rtt: number }) =>
        act(async ({ stateDir }) => {
          const { labUp } = await import('../../../../lab/up.ts')
          const info = await labUp({ ...wanted, stateDir, nodes: Number(nodes) as 3 | 5 | 7, rttMs: rtt })
          return {
            exitCode: 0,
            json: jsonOf('lab', info),
            text: labText(info, stateDir === stateDirectory() ? null : stateDir),
          }
        }),
    )
}

function milliseconds(text: string): number {
  if (/^\d{1,4}$/.test(text) && Number(text) <= 1_000) return Number(text)
  throw new InvalidArgumentError('It must be a whole number from 0 to 1000.')
}

function addStatus(lab: Command, act: Act): void {
  explain(lab.command('status'), 'show whether a lab runs, and where its files are', [
    ['evha lab status', ''],
  ]).action(() =>
    act(async ({ stateDir }) => {
      const { labInfo } = await import('../../../../lab/up.ts')
      const info = await labInfo(stateDir)
      if (info !== undefined)
        return {
          exitCode: 0,
          json: jsonOf('lab', info),
          text: labText(info, stateDir === stateDirectory() ? null : stateDir),
        }
      return { exitCode: 0, json: jsonOf('noLab', { running: false }), text: noLabText(stateDir) }
    }),
  )
}

function addDown(lab: Command, act: Act): void {
  explain(lab.command('down'), 'stop the lab and remove it; runs and reports stay', [
    ['evha lab down', ''],
  ]).action(() =>
    act(async ({ stateDir }) => {
      const { labDown } = await import('../../../../lab/down.ts')
      const { labFiles } = await import('../../../../lab/layout.ts')
      // Typed with another state directory than `lab up`, it stops nothing, and must not sound as if it did.
      const wasThere = existsSync(labFiles(stateDir).dir)
      await labDown({ stateDir })
      const text = wasThere ? labDownText : noLabText(stateDir)
      return { exitCode: 0, json: jsonOf('labDown', { down: true }), text }
    }),
  )
}
