// `script/bench wallets`: exits 1 when the proxy has shown a block that was taken back, a transfer is lost, a height is signed twice, or finality stops.
// Each argument is a part of a stage's name. With arguments, only the migration and those stages run.

import { realEvm, withHosts } from '../hosts/hosts.ts'
import { makesBlocks } from '../site/blocks.ts'
import { Witness } from '../site/witness.ts'
import { judgeFinality } from './judge-finality.ts'
import { beforeMigration, prepare, stages, underWallets } from './wallet-stages.ts'
import { waysBack } from './ways-back.ts'

if (!realEvm || !process.env['EVHA_EL_BIN'])
  throw new Error('name the real evm in EVHA_NODE_BIN, and ev-reth in EVHA_EL_BIN')

const words = process.argv.slice(2)
const goesBack = words[0] === 'back'
const all = Object.entries({ ...beforeMigration, ...stages })
const unknown = goesBack ? undefined : words.find((word) => !all.some(([name]) => name.includes(word)))
if (unknown !== undefined)
  throw new Error(`no stage has "${unknown}" in its name: ${all.map(([name]) => name).join('; ')}`)
const chosen = all.filter(
  ([name]) => words.length === 0 || name === 'migration' || words.some((word) => name.includes(word)),
)

await withHosts(
  3,
  async (hosts) => {
    await prepare(hosts, goesBack ? '1s' : undefined)
    const witness = new Witness(hosts)
    for (const [name, work] of goesBack ? Object.entries(waysBack) : chosen) {
      // On two cores the followers fall behind under the wallets, and `restart` refuses such a cluster.
      if (!goesBack && name !== 'migration' && !(name in beforeMigration)) await makesBlocks(hosts)
      const [said, count] = await underWallets(hosts, work)
      const twice = (await witness.signedTwice()).length
      process.stdout.write(`${name}: ${said}; ${JSON.stringify({ ...count, twice })}\n`)
      if (count.receipts[1] !== 0 || count.heads[1] !== 0 || count.lost > 0 || twice > 0) process.exitCode = 1
    }
    await judgeFinality(witness)
  },
  { evm: true, evhaMs: 900_000 },
)
