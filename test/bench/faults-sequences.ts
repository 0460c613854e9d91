// `script/bench faults --sequences N`: faults that overlap, on an old cluster.

import { hostsOf, withHosts } from '../hosts/hosts.ts'
import { migrates } from '../site/operator.ts'
import { Witness } from '../site/witness.ts'
import { age, chains, intake, shapeChain } from './faults-old.ts'
import { type Sequence, strikeSequence } from './faults-sequence.ts'
import { counted } from './figures.ts'
import { judgeFinality } from './judge-finality.ts'

interface Asked {
  readonly count: number
  /** Of the first sequence; each further one has the next. */
  readonly seed: number
  readonly members: string
  readonly chain: string
  /** The program of a released evha. */
  readonly main: string | undefined
}

const backMaxMs = 60_000
const isLate = ({ backMs }: Sequence) => backMs === null || backMs > backMaxMs
const isBroken = ({ twice, missing, out }: Sequence) => twice + missing + out > 0

/** The lines of the result. A broken cluster is replaced by a new one. */
export async function benchSequences({ count, seed, members, chain, main }: Asked): Promise<string[]> {
  const [size, shape] = [Number(members), Object.entries(chains).find(([name]) => name === chain)?.[1]]
  if (size !== 3 && size !== 5) throw new Error('--members is 3 or 5')
  if (shape === undefined) throw new Error(`--chain is one of ${Object.keys(chains).join(', ')}`)
  if (!Number.isInteger(count) || count < 1) throw new Error('--sequences is a whole number above 0')
  const all: Sequence[] = []
  while (all.length < count)
    await withHosts(
      size,
      async (hosts) => {
        await shapeChain(hosts, shape)
        await migrates(
          hostsOf(size, hosts.stateDir, { evhaMs: 600_000, ...(main === undefined ? {} : { main }) }),
        )
        await age(hosts, shape)
        const witness = new Witness(hosts)
        await witness.read()
        while (all.length < count) {
          const one = await strikeSequence(hosts, witness, seed + all.length)
          process.stderr.write(`${JSON.stringify(one)}\n`)
          all.push(one)
          if (isBroken(one)) return
        }
        await judgeFinality(witness)
        if (witness.unread.length > 0)
          throw new Error(`the witness has not read: ${witness.unread.join(', ')}`)
      },
      { intake, slowDa: {} },
    )
  if (all.some((one) => isLate(one) || isBroken(one))) process.exitCode = 1
  const sum = (of: (one: Sequence) => number | boolean) =>
    all.reduce((total, one) => total + Number(of(one)), 0)
  const cells = {
    cluster: `${size} members, ${chain}`,
    sequences: count,
    'lost the quorum': sum((one) => one.lostQuorum),
    'heights signed twice': sum((one) => one.twice),
    'committed blocks missing': sum((one) => one.missing),
    'ms to a block': counted(all.flatMap((one) => one.backMs ?? [])),
    'over 60 s': sum(isLate),
    'members out': sum((one) => one.out),
  }
  return [Object.keys(cells), Object.keys(cells).map(() => '---'), Object.values(cells)].map(
    (row) => `| ${row.join(' | ')} |`,
  )
}
