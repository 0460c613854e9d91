// The recipes of docs/operate.md, typed as they are written, and the dry run of each procedure.
import { expect } from 'vitest'
import { recipe } from '../../documented.ts'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'

const lineOf = (words: readonly string[]) => words.join(' ').replace('runbook.yaml', 'RUNBOOK')
const invocations = (today: Day) => today.sim.hosts.map(({ name }) => today.invocationOn(name))
const all = ['node-1', 'node-2', 'node-3']

for (const [words, restarted] of [
  [recipe('evha restart runbook.yaml'), all],
  [recipe('evha restart runbook.yaml --config raft.election_timeout=3s'), all],
  [recipe('evha restart RUNBOOK --node node-2'), ['node-2']],
  [recipe('evha drill runbook.yaml --node node-3 --by reboot'), ['node-3']],
] as const)
  day(`evha ${words.join(' ')}: restarts ${restarted.join(', ')}, and its dry run nobody`, async (today) => {
    await today.migrated()
    const [line, before] = [`${lineOf(words)} ${confirm(words[0] ?? '')}`, invocations(today)]
    await today.expectExit(0, `${line} --dry-run`)
    expect(invocations(today)).toEqual(before)
    await today.expectExit(0, line)
    expect(all.filter((name, k) => today.invocationOn(name) !== before[k])).toEqual(restarted)
    expect((await today.expectExit(0, lineOf(recipe('evha check RUNBOOK')))).said).toContain('3 of 3')
  })

for (const words of [recipe('evha check RUNBOOK --watch'), recipe('evha watch RUNBOOK')])
  day(`evha ${words.join(' ')}: names a member that goes away`, async (today) => {
    await today.migrated()
    const watching = today.type(lineOf(words))
    await today.wait(20_000)
    await today.runOnHost('node-1', `systemctl stop ${unit}`)
    await today.wait(120_000)
    today.pressCtrlC()
    expect((await watching).said).toContain(`evha repair ${today.runbook} node-1`)
  })

/** The files that a running chain leaves alone, and its processes. */
const stateOf = (today: Day) => [
  invocations(today),
  today.sim.hosts.map(({ files }) =>
    [...files.all().keys()]
      .filter((path) => !/\/(data|raft|guard|da)\b/.test(path))
      .map((path) => [path, files.read(path)]),
  ),
]

async function changesNothing(today: Day, dryRun: () => Promise<{ readonly said: string }>): Promise<void> {
  const before = stateOf(today)
  expect((await dryRun()).said).toContain('systemctl')
  expect(stateOf(today)).toEqual(before)
}

day('a dry run names its commands, and changes no host', { hosts: 5 }, async (today) => {
  today.names(1, 2, 3)
  await changesNothing(today, () => today.expectExit(0, 'plan RUNBOOK --commands'))
  await changesNothing(today, () => today.expectExit(0, 'migrate RUNBOOK --dry-run'))
  await today.migrated()
  await changesNothing(today, () => today.expectExit(0, 'restart RUNBOOK --dry-run'))
  await changesNothing(today, () => today.expectExit(0, 'drill RUNBOOK --dry-run'))
  await changesNothing(today, () => today.expectExit(0, 'recover RUNBOOK --dry-run'))
  today.names(1, 2, 3, 4, 5)
  await changesNothing(today, () => today.expectExit(0, 'replace RUNBOOK --dry-run'))
})

day('so does that of a bootstrap', { isBare: true }, (today) =>
  changesNothing(today, () => today.expectExit(0, 'bootstrap RUNBOOK --dry-run')),
)
