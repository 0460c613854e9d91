// `main.js TX_URL PER_SECOND RPC...` sends transactions until its input ends. Then it prints what became of them: as a sentence,
// or with `--json` first as JSON. It exits 1 when one was refused, lost or executed twice.
import { once } from 'node:events'
import { duration } from '../../src/base/time-words.ts'
import { hostPortOf } from '../standin/rpc/http.ts'
import { Users } from './users.ts'

const isJson = process.argv[2] === '--json'
const [txUrl = '', perSecond = '', ...nodes] = process.argv.slice(isJson ? 3 : 2)
// Ctrl-C is evha's to answer, and users go on sending meanwhile.
process.on('SIGINT', () => undefined)
const users = new Users(txUrl, Number(perSecond))
await once(process.stdin.resume(), 'end')
const count = await users.count(nodes.flatMap((one) => hostPortOf(one) ?? []))
const { sent, refused, lost, twice, longestWaitMs } = count
const sentence = `Transactions, by the blocks: ${sent} sent, ${refused} refused, ${lost} lost, ${twice} twice; the longest wait for a block was ${duration(longestWaitMs)}.`
for (const one of users.refusals) process.stderr.write(`refused: ${one}\n`)
process.stdout.write(`${isJson ? JSON.stringify(count) : sentence}\n`)
process.exitCode = refused + lost + twice === 0 ? 0 : 1
