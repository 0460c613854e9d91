// @module-tag safety
// The first workstation is gone. Another one, with its own state directory, takes the journal from the hosts.
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { outputOf } from '../output-of.ts'
import { confirm, evha, type Lab, withLab } from './lab.ts'

/** evha on another workstation. */
const elsewhere = (lab: Lab, ...args: string[]) =>
  evha([...args, '--state-dir', join(lab.stateDir, 'elsewhere')])

const gates = (lab: Lab) => ['--json', ...confirm(lab, 'cutover', 'commit', 'finish')]

const folded = (text: string) => text.replaceAll(/\s+/g, ' ')

/** A workstation that falls asleep right before it stops the single sequencer; see sleeper.ts. */
function sleeper(lab: Lab, guard: 'on' | 'off') {
  const args = [lab.runbook, lab.stateDir, lab.chain, 'stop ev-node.service', guard]
  const file = join(import.meta.dirname, 'sleeper.ts')
  const child = spawn(process.execPath, ['--import', 'tsx', file, ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const ended = outputOf(child)
  const asleep = new Promise<void>((resolve, fail) => {
    child.stdout.on('data', (text: Buffer) => (text.includes('asleep') ? resolve() : undefined))
    ended.then(
      ({ stdout, stderr }) => fail(new Error(`it ended without a sleep:\n${stdout}\n${stderr}`)),
      fail,
    )
  })
  return { child, asleep, ended }
}

test.each(['on', 'off'] as const)(
  'a process that sleeps is taken over after its time; when it wakes it is refused with exit 7 and changes nothing; without the guard it stops the cluster: %s',
  { tags: 'shard-3' },
  (guard) =>
    withLab(3, async (lab) => {
      const { child, asleep, ended } = sleeper(lab, guard)
      await asleep
      const adopted = await elsewhere(lab, 'adopt', lab.runbook, ...gates(lab))
      expect(adopted.code, adopted.stderr).toBe(0)
      expect(folded(adopted.stderr)).toContain('and may be gone: taking the run over in')
      const decision = await lab.on('node-1', 'cat var/lib/evha/decision')
      child.kill('SIGCONT')
      const woken = await ended
      const told = `${woken.stdout}\n${woken.stderr}`
      const up = await Promise.all(
        lab.hosts.map(async ({ name }) =>
          (await lab.on(name, 'systemctl is-active ev-node.service')).stdout.trim(),
        ),
      )
      process.stdout.write(
        `guard ${guard}: exit ${woken.code}, units ${up.join(', ')}, signed twice ${lab.signedTwice()}\n`,
      )
      if (guard === 'off') {
        expect([...up, ...lab.signedTwice()], told).not.toEqual(['active', 'active', 'active'])
        return
      }
      expect(woken.code, told).toBe(7)
      expect(told).toMatch(/this process no longer changes anything/)
      expect(up, told).toEqual(['active', 'active', 'active'])
      expect((await lab.on('node-1', 'cat var/lib/evha/decision')).stdout).toBe(decision.stdout)
      expect(lab.signedTwice(), told).toEqual([])
    }),
)
