import { expect, test } from 'vitest'
import type { Command } from '../../../src/base/command.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { finish } from '../../../src/steps/migrate/finish.ts'

/** Members whose units are final already, with these states in systemd. */
function members(states: readonly string[]): StepContext {
  const nodes = states.map((active, k) => {
    const spec = {
      name: `node-${k + 1}`,
      unit: 'n.service',
      binary: '/b/node',
      home: '/h',
      paths: { units: '/u', evha: '/e', run: '/r' },
    }
    const run = async ({ says }: Command) => {
      const shown = says.startsWith('read the state')
      const stdout = shown ? `ActiveState=${active}\nNeedDaemonReload=no\n` : ''
      return {
        kind: 'finished',
        exitCode: shown || /^(see which service|read who works|list the units)/.test(says) ? 0 : 1,
        stdout,
        stderr: '',
        truncated: false,
        durationMs: 1,
      }
    }
    return { spec, remote: { name: spec.name, run } } as unknown as Host
  })
  const facts = { proveEqual: { equal: nodes.map(({ spec }) => spec.name) }, check: {} }
  return {
    nodes,
    source: nodes[0],
    peers: nodes.slice(1),
    facts,
    signal: new AbortController().signal,
  } as unknown as StepContext
}

test.each(['activating', 'failed'])(
  'a member whose unit is %s does not prevent finish: only afterwards can `evha repair` bring it back',
  async (active) => {
    expect(await finish.verify(members(['active', active, 'active']))).toMatchObject({ done: true })
  },
)
