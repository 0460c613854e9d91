// Repairs without a diagnosis, and of a member that still runs.

import { expect } from 'vitest'
import { recording } from '../../remote/recording.ts'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'
import { after, atStart, type Context, type Part } from './parts.ts'

const home = '/var/lib/ev-node'
const repair = (node: string) => `repair RUNBOOK ${node} ${confirm('repair')}`
const followers = (today: Day) =>
  today.sim.hosts.map(({ name }) => name).filter((one) => one !== today.writer)

/** The node then exits with an error that evha does not know. */
const tear = (today: Day, node: string) =>
  today.runOnHost(node, `systemctl stop ${unit}; echo torn > ${home}/data/testapp/000001.vlog`)

day('an unknown error gets a start, a new Raft directory, and then a new store', async (today) => {
  await today.migrated()
  const [sick = ''] = followers(today)
  await tear(today, sick)
  const cures: unknown[] = []
  const notes = atStart(({ facts }) => cures.push((facts['weighRepair'] as { cure: string }).cure))
  const { run } = await today.run(0, repair(sick), { holdMember: notes })
  expect(cures).toEqual(['start', 'raft', 'store'])
  expect(today.host(sick).files.read(`/var/lib/evha/old/store-${run}/testapp/000001.vlog`)).toBe('torn\n')
  await today.check(0)
})

day('an error that every member has logged replaces no file', async (today) => {
  await today.migrated()
  for (const { name } of today.sim.hosts) {
    today.node(name).fail('the database is corrupt')
    await today.wait(30_000)
  }
  const [sick = ''] = followers(today)
  await tear(today, sick)
  const { failure } = await today.run(1, repair(sick))
  expect(failure?.message).toContain('every member has logged this error')
  expect(await today.run(0, 'report')).toMatchObject({ repair: { done: 'start' } })
})

day('a Raft directory stays until the others alone have committed a block', async (today) => {
  await today.migrated()
  const [sick = '', other = ''] = followers(today)
  await today.runOnHost(sick, `rm ${home}/config/genesis.json`)
  const loses = after(() => today.runOnHost(other, `systemctl stop ${unit}`))
  const { failure } = await today.run(1, repair(sick), { holdMember: loses })
  expect(failure?.message).toContain('the other members have made no block')
  expect(today.host(sick).files.exists(`${home}/raft/raft-log.db`)).toBe(true)
  await today.runOnHost(other, `systemctl start ${unit}`)
  await today.expectExit(0, `resume ${confirm('repair')}`)
})

day('a member that votes is not stopped when another has gone since the gate', async (today) => {
  await today.migrated()
  const [sick = '', other = ''] = followers(today)
  await today.runOnHost(sick, `rm ${home}/config/genesis.json`)
  const invocation = today.invocationOn(sick)
  await today.expectExit(1, repair(sick), {
    holdMember: atStart(() => today.runOnHost(other, `systemctl stop ${unit}`)),
  })
  expect(today.invocationOn(sick)).toBe(invocation)
  expect(await today.nextBlock()).toBe('the cluster')
})

day('a leader that could not start again hands over, and gets its file back', async (today) => {
  await today.migrated()
  const leader = today.writer
  await today.runOnHost(leader, `: > ${home}/config/signer.json`)
  const { said } = await today.expectExit(4, `repair RUNBOOK ${leader}`)
  expect(said).toMatch(/its queue .* leads, and hands over first/)
  await today.expectExit(0, `resume ${confirm('repair')}`)
  expect(today.writer).not.toBe(leader)
  expect(today.host(leader).files.read(`${home}/config/signer.json`)).toContain('pub_key')
  await today.check(0)
})

day("a lost passphrase is copied only with the runbook's leave, and no node is stopped", async (today) => {
  await today.migrated()
  const leader = today.writer
  const path = /passphrase_file[= ](\S+)/.exec(
    (await today.on(leader, `cat /etc/systemd/system/${unit}`)).stdout,
  )?.[1]
  const [had, invocation] = [today.host(leader).files.read(path ?? ''), today.invocationOn(leader)]
  await today.runOnHost(leader, `: > ${path}`)
  today.set('copy.passphrase', false)
  expect((await today.expectExit(3, repair(leader))).said).toContain(`copy ${path} from another member`)
  await today.type('abort')
  today.set('copy.passphrase', true)
  await today.expectExit(0, repair(leader))
  expect([today.host(leader).files.read(path ?? ''), today.invocationOn(leader)]).toEqual([had, invocation])
})

/** The simulated guard keeps no copies, so this says for it that evnode.yaml has changed, until a trial has passed. */
function withChangedConfig(notes: string[]): Part {
  const seeing = (context: Context): Context => ({
    ...context,
    nodes: context.nodes.map((host) => {
      const run: typeof host.remote.run = (command, signal) => {
        const prints = (stdout: string) => recording('', () => ({ stdout })).run(command)
        if (/^look for .*\/good$/.test(command.says)) return prints('')
        if (command.says.includes("the guard's copies"))
          return prints(notes.includes('passed') ? '' : `untried ${home}/config/evnode.yaml`)
        if (!command.says.startsWith('note the trial start')) return host.remote.run(command, signal)
        notes.push(command.argv[4] ?? '')
        return prints('')
      }
      return {
        ...host,
        remote: { ...recording(host.spec.name), send: host.remote.send.bind(host.remote), run },
      }
    }),
  })
  return (real) => ({
    apply: (context) => real.apply(seeing(context)),
    verify: (context, measured) => real.verify(seeing(context), measured),
  })
}

day('the gate tries changed files and quotes the error, and the repair goes on', async (today) => {
  await today.migrated()
  const [sick = ''] = followers(today)
  const notes: string[] = []
  const parts = { weighRepair: withChangedConfig(notes) }
  await today.runOnHost(sick, `rm ${home}/config/signer.json`)
  const gateOfRepair = async () => {
    const { said } = await today.expectExit(4, `repair RUNBOOK ${sick}`, parts)
    await today.expectExit(0, `resume ${confirm('repair')}`, parts)
    return said
  }
  const said = await gateOfRepair()
  expect(said).toMatch(
    /evnode.yaml changed after its start, and a trial start has failed: .*key file not found/,
  )
  // The damage has failed that trial, so `check` must not blame the change.
  expect(new Set(notes)).toEqual(new Set(['begins']))
  await today.runOnHost(sick, `systemctl stop ${unit}`)
  expect(await gateOfRepair()).not.toContain('changed after its start')
  expect(notes.at(-1)).toBe('passed')
})
