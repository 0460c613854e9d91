// The guard of the model decides as the real one does, for every combination of the model's facts.
import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'
import { type Facts, type Guard, guard, type StartFacts } from '../../../src/machine/proof/cluster/guard.ts'
import { blocksMax, holds } from '../../../src/machine/proof/cluster/members.ts'

const bashGuard = withLibraries(
  'unit=u raftHost=h raftPort=1\n. guard-start.sh\n. guard-observe.sh\n. guard-decide.sh',
)

/** The facts that the model lacks: a connected member with a working disk, client and DA, beside two peers. */
const sound = `quorum=2 rest=1 blockWait=5 isCutOff=0 wasHeld=1 isLogRead=1 isOwnTerm=1 listens=1 disk=ok client=ok da=ok
votes=1 hasVoted=1 votesAge=2 isPrimed=1 failures=1 voters=2 fitPeers=2 isTurn=1 logIdle=2 age=99 remedies=on`

/** Height 0 of the model. To the real guard 0 means "no block". */
const base = 100
const heights = Array.from({ length: blocksMax + 1 }, (_, height) => height)
const both = [false, true]

function combinations<T>(values: { readonly [Name in keyof T]: readonly T[Name][] }): T[] {
  let all: object[] = [{}]
  for (const [name, options] of Object.entries<readonly unknown[]>(values))
    all = all.flatMap((one) => options.map((value) => ({ ...one, [name]: value })))
  return all as T[]
}

const beside = combinations<Facts>({
  role: ['closed', 'follower', 'leader'],
  hold: holds,
  abstains: both,
  runsAsLeader: both,
  stored: heights,
  logged: heights,
  committed: [-1, ...heights],
  highest: heights,
  isCompared: both,
  isStateInDoubt: both,
  leadsFirst: both,
  isOverdue: both,
}).filter(
  ({ role, runsAsLeader, leadsFirst, logged, committed }) =>
    (role === 'leader' || !runsAsLeader) &&
    (role === 'closed' || !leadsFirst) &&
    (committed === logged || committed === logged - 1),
)

const beforeStart = combinations<StartFacts>({
  stored: heights,
  logged: heights,
  synced: heights,
  executed: heights,
  hasRebooted: both,
})

const inBash = (facts: object): string =>
  Object.entries(facts)
    .map(
      ([name, value]) =>
        `${name}=${typeof value === 'number' ? base + value : typeof value === 'boolean' ? Number(value) : value}`,
    )
    .join(' ')

interface Case {
  readonly command: string
  readonly expected: string
}

function besideProcess(facts: Facts, model: Guard): Case {
  const { leadsFirst, isOverdue, ...named } = facts
  const time = isOverdue ? 999 : 0
  const derived = `hasAnswered=${Number(facts.role !== 'closed')} offered=$stored shorterPeers=${leadsFirst ? 2 : 0} roleAge=${time} idle=${time} behindAge=${time}`
  return {
    command: `${inBash(named)} ${derived}; beside_process`,
    expected: `${model.decide(facts)} ${model.decideCandidacy(facts) ?? 'stands'} ${base + model.findGoal(facts)}`,
  }
}

const atStart = (facts: StartFacts, model: Guard): Case => ({
  command: `${inBash(facts)}; choose_target $stored; echo $target`,
  expected: `${base + model.chooseTarget(facts)}`,
})

/** The first cases in which the two guards differ. One process of Bash answers all cases. */
function differences(bash: string, model: Guard): string[] {
  const cases = [
    ...beside.map((facts) => besideProcess(facts, model)),
    ...beforeStart.map((facts) => atStart(facts, model)),
  ]
  const input = [
    bash,
    'initial_facts',
    sound,
    `beside_process() { decide; decide_candidacy; find_goal; echo "\${action/#end_*/end} \${absent:-stands} $goal"; }`,
    ...cases.map(({ command }) => command),
  ].join('\n')
  // Bash reads a program from a pipe byte by byte.
  const { stdout, stderr } = spawnSync('bash', ['--norc', '-u', '-c', 'eval "$(cat)"'], {
    input,
    encoding: 'utf8',
  })
  expect(stderr).toBe('')
  const answers = stdout.split('\n')
  return cases
    .flatMap(({ command, expected }, at) =>
      answers[at] === expected ? [] : [`${command}: Bash says "${answers[at]}", the model "${expected}"`],
    )
    .slice(0, 5)
}

test('the model has the decisions of the real guard', () => {
  expect(differences(bashGuard, guard)).toEqual([])
})
