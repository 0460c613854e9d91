// Measures what a container adds to the window: `script/bench compose [ROUNDS]`. The same chain runs in Docker Compose
// and under systemd in turn, on hosts that all run Docker. The gap comes from the blocks, not from evha.

import { attach, writeRunbook } from '../hosts/compose-stack.ts'
import { withHosts } from '../hosts/hosts.ts'
import { realNode } from '../site/site.ts'
import { medianOf } from './figures.ts'
import { nodes, type WindowRound, windowOn } from './window-round.ts'

const headBefore = 20
const ways = ['compose', 'systemd'] as const

async function round(way: (typeof ways)[number]): Promise<WindowRound> {
  let seen: WindowRound | undefined
  await withHosts(
    nodes,
    async (hosts) => {
      if (way === 'compose') {
        const put = await attach(hosts, '--yes')
        if (put.code !== 0) throw new Error(put.stderr)
        await writeRunbook(hosts)
      }
      seen = (await windowOn(hosts, headBefore)).seen
    },
    { evhaMs: 600_000, compose: way === 'compose' },
  )
  if (seen === undefined) throw new Error('no round was seen')
  return seen
}

// Hosts without containers run Docker too, so that it takes the same from the machine in all rounds.
process.env['EVHA_HOSTS_DOCKER'] ??= '/var/tmp/evha-docker'
const count = Number(process.argv[2] ?? '3')
const gaps: Record<(typeof ways)[number], number[]> = { compose: [], systemd: [] }
process.stdout.write(
  `${nodes} hosts, blocks of 1 s, ${realNode ? 'real node' : 'stand-in'}, ${new Date().toISOString().slice(0, 10)}\n\n` +
    '| round | the chain runs in | gap ms | own part ms | predicted ms | same chain | forks |\n|---|---|---|---|---|---|---|\n',
)
for (let k = 1; k <= count; k += 1)
  for (const way of ways) {
    const { gapMs, ownMs, predictedMs, voting, forks } = await round(way)
    gaps[way].push(gapMs)
    process.stdout.write(
      `| ${k} | ${way} | ${gapMs} | ${Math.round(ownMs)} | ${Math.round(predictedMs)} | ${voting} of ${nodes} | ${forks} |\n`,
    )
  }
const median = (way: (typeof ways)[number]) => medianOf(gaps[way])
process.stdout.write(
  `\ngap, median: compose ${median('compose')} ms, systemd ${median('systemd')} ms, ${median('compose') - median('systemd')} ms more\n`,
)
