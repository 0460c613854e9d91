// `script/bench faults --surprises`: seeded faults on three members with blocks of 1 s. A cluster that stays unhealthy is replaced.

import { setTimeout as sleep } from 'node:timers/promises'
import { writes } from '../../fixes.ts'
import { type Hosts, withHosts } from '../../hosts/hosts.ts'
import { withRoute } from '../../hosts/users.ts'
import { keepLogs } from '../../site/keep-logs.ts'
import { migrates } from '../../site/operator.ts'
import { Witness } from '../../site/witness.ts'
import { passes, type Result, type Series, surprise } from './surprise.ts'

export async function benchSurprises(
  numbers: readonly number[],
  series: Series,
  main?: string,
): Promise<string[]> {
  const results: Result[] = []
  async function strikeUntilBroken(hosts: Hosts): Promise<void> {
    // As `evha init` writes it.
    await writes({ 'copy.passphrase': true })(hosts, '')
    await withRoute(hosts)
    await migrates(hosts)
    // A chain that has never had its pace only gets a warning.
    await sleep(30_000)
    const witness = new Witness(hosts)
    for (const number of numbers.slice(results.length)) {
      const result = await surprise(hosts, number, series, witness)
      results.push(result)
      process.stdout.write(`${JSON.stringify({ passes: passes(result), ...result })}\n`)
      if (!passes(result))
        process.stderr.write(`${await keepLogs(hosts, `surprise-${series.seed}-${number}`)}\n`)
      if (result.left.length + result.signedTwice.length > 0) return
    }
  }
  const wish = { intake: '127.0.0.1:9090', evhaMs: 900_000, ...(main === undefined ? {} : { main }) }
  while (results.length < numbers.length) await withHosts(3, strikeUntilBroken, wish)
  if (!results.every(passes)) process.exitCode = 1
  return tableOf(results)
}

/** A fault that has changed nothing counts only if it has not passed. */
export function tableOf(all: readonly Result[]): string[] {
  const results = all.filter((one) => one.hasChanged || !passes(one))
  const count = (holds: (one: Result) => boolean) => results.filter(holds).length
  const read = results.filter(({ lost }) => lost !== null)
  const sum = (key: 'lost' | 'accepted') => read.reduce((total, one) => total + (one[key] ?? 0), 0)
  const columns = {
    faults: results.length,
    passed: count(passes),
    'with harm': count(({ harms }) => harms.length > 0),
    'harm called healthy': count(({ calledHealthy }) => calledHealthy.length > 0),
    'harm not named': count(({ unnamed }) => unnamed.length > 0),
    'wrong finding or advice': count(({ misjudged }) => misjudged.length > 0),
    'heights signed twice': results.flatMap(({ signedTwice }) => signedTwice).length,
    'transactions lost': read.length === 0 ? 'unknown' : `${sum('lost')} of ${sum('accepted')}`,
    'commands typed': results.flatMap(({ typed }) => typed).length,
    'changed nothing, and not counted': all.length - results.length,
  }
  const row = (cells: readonly unknown[]) => `| ${cells.join(' | ')} |`
  const heads = Object.keys(columns)
  return [row(heads), `|${'---|'.repeat(heads.length)}`, row(Object.values(columns))]
}
