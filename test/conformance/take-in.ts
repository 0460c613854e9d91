// `script/test take-in DIR`: what a release of ev-node changes, and whether evha works on it (CONTRIBUTING.md).
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Case } from './case.ts'
import { groups } from './cases/all.ts'
import { outcomeOf } from './ground.ts'
import type { Outcome } from './observation.ts'
import { readRecords, recordFor, withRecord, writeRecords } from './recorded.ts'
import { realNode } from './subject.ts'
import { changesOf, type Ran, resultOf, verdictOf } from './verdict.ts'

const say = (text: string) => process.stdout.write(`${text}\n`)

function refuse(why: string): never {
  process.stderr.write(`${why}\n`)
  process.exit(2)
}

const [dir = '', ...remark] = process.argv.slice(2)
const binary = (name: string) => resolve(dir, name)
const lacking = ['testapp', 'local-da'].filter((name) => !existsSync(binary(name)))
if (lacking.length > 0)
  refuse(`${dir} lacks ${lacking.join(' and ')}. CONTRIBUTING.md says how to build them.`)
const version = spawnSync(binary('testapp'), ['version'], { encoding: 'utf8', timeout: 60_000 })
const said = `${version.stdout}${version.stderr}`
const release =
  /version:\s+(v\d+\.\d+\.\d+)\s/.exec(said)?.[1] ??
  refuse(`${binary('testapp')} names no release. Build it with the version stamp of ev-node's own recipes.`)
const records = readRecords()
const before = recordFor(records, release) ?? refuse(`${release} is older than every recorded release.`)
const programs = { EVHA_NODE_BIN: binary('testapp'), EVHA_DA_BIN: binary('local-da') }
const subject = realNode(programs) ?? refuse('no node is named')

/** Two at a time, as in the journey. */
async function observe(cases: readonly Case[]): Promise<Record<string, Outcome>> {
  const outcomes = new Map<Case, Outcome>()
  const waiting = cases.values()
  const work = async () => {
    for (const one of waiting) {
      const outcome = await outcomeOf(subject, one)
      outcomes.set(one, outcome)
      say(`${outcomes.size} of ${cases.length}: ${one.name}`)
      // All cases take minutes, and whoever interrupts them should not lose what they have shown.
      for (const line of changesOf([one], before.cases, { [one.name]: outcome }).lines) say(line)
    }
  }
  await Promise.all([work(), work()])
  return Object.fromEntries([...outcomes].map(([{ name }, outcome]) => [name, outcome]))
}

async function journey(name: string, env: NodeJS.ProcessEnv): Promise<Ran> {
  say(`\nThe journey ${name} on ${release}`)
  const child = spawn(join(import.meta.dirname, '..', '..', 'script', 'test'), ['journey', name], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  let end = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    process.stdout.write(text)
    end = `${end}${text}`.slice(-200)
  })
  const [code] = await once(child, 'close')
  return { name, result: resultOf(code, end) }
}

const cases = Object.values(groups).flat()
const outcomes = await observe(cases)
const changes = changesOf(cases, before.cases, outcomes)
const node = [`commit ${/sha:\s+(\w+)/.exec(said)?.[1] ?? 'unknown'}`, ...remark].join(', ')
writeRecords(
  withRecord(records, { release, node, day: new Date().toISOString().slice(0, 10), cases: outcomes }),
)

// These fail when a height is signed twice, and cluster-life also tries whether the guard can hold the build back.
const ran: Ran[] = []
for (const name of ['there-and-back', 'cluster-life', 'power-cut']) ran.push(await journey(name, programs))
const hasEvm = existsSync(binary('evm')) && existsSync(binary('ev-reth'))
if (hasEvm)
  ran.push(
    await journey('evm', { ...programs, EVHA_NODE_BIN: binary('evm'), EVHA_EL_BIN: binary('ev-reth') }),
  )

const { code, text } = verdictOf(release, changes, ran)
say(`\n${release} beside the record of ${before.release}:`)
say(`${changes.lines.join('\n') || 'No setting and no behaviour differs.'}\n`)
for (const { name, result } of ran) say(`journey ${name}: ${result}`)
if (!hasEvm) say(`An EVM chain was not tried: ${dir} lacks evm or ev-reth.`)
say(`\n${text}`)
process.exit(code)
