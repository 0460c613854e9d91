// What evha concludes from the test on a throwaway cluster. Its answers are given; the journeys old-cluster and compose run it.

import { expect, test } from 'vitest'
import { tryGuardOnNewBuild, tryGuardOnPresentBuild } from '../../src/cluster/member/version/try-guard.ts'
import { provedOn } from '../../src/host/guard/proved-builds.ts'
import type { StepContext } from '../../src/step-kit/step.ts'
import type { RestartFacts } from '../../src/steps/restart/facts.ts'
import { needsLiveTest } from '../../src/steps/restart/test-guard.ts'
import { locally, nodeIn, scratch } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

const unit = `[Service]
User=ev-node
ExecStart=/usr/local/bin/testapp start --home /var/lib/ev-node --solo-sequencer --evnode.signer.passphrase_file /etc/secret \\
  --evnode.signer.signer_type kms --evnode.da.address http://da.example:7980 --evnode.da.auth_token token-of-da`

const ofRollback = `running Error: Cannot acquire directory lock on "/data"
stopped Error: current height 4 is already less than or equal to rollback height 18446744073709551615\n`
const held = `${ofRollback}verdict held\nwhy \n`
const reworded = `lacks syncer started\n${held}`
const leaked = 'verdict leaked\nwhy it passes\nlog produced block\n'
const crashed = 'verdict unknown\nwhy it exited\nlog Error: unknown flag\nlog Usage:\nlog   testapp start\n'

/** A member whose new and present builds give these answers. */
function memberWith(ofNew: string, ofPresent = held, runs = 'new') {
  const spec = nodeIn(scratch())
  const remote = recording('node-1', (command) => {
    const { says, argv } = command
    if (says.endsWith('proved')) return { stdout: locally(command).stdout }
    if (says.includes('throwaway'))
      return { stdout: argv.includes(spec.binary) ? `build present\n${ofPresent}` : `build new\n${ofNew}` }
    if (says.startsWith('digest')) return { stdout: runs }
    if (says.includes('guard')) return { stdout: 'status 5 9 -\nuptime 5\n' }
    if (argv.includes('show')) return { stdout: 'FragmentPath=/unit\n' }
    return { stdout: argv.includes('/unit') ? unit : 'node:\n  lazy_mode: true\n' }
  })
  const host = { spec, remote }
  const context = {
    run: 'run',
    nodes: [host],
    facts: { layNew: { isGuardTested: true } },
    signal: new AbortController().signal,
    tell: () => undefined,
  } as unknown as StepContext<RestartFacts>
  return { context, host, records: () => provedOn(context, host) }
}

test('a build that was held is recorded, and the live cluster does not test it', async () => {
  const { context, host, records } = memberWith(held)
  expect(await tryGuardOnNewBuild(context, host)).toBe(true)
  expect([await records(), await needsLiveTest(context, host)]).toEqual([['new'], false])
})

test('the live cluster tests a file that has changed since, and the build of a run that a released evha began', async () => {
  const changed = memberWith(held, held, 'other')
  await tryGuardOnNewBuild(changed.context, changed.host)
  expect(await needsLiveTest(changed.context, changed.host)).toBe(true)
  const { context, host } = memberWith(held)
  await tryGuardOnNewBuild(context, host)
  expect(await needsLiveTest({ ...context, facts: { layNew: { isNew: true, diff: {} } } }, host)).toBe(true)
})

test.each([
  ['passes the filter', leaked, /cannot stop the new build from signing.*Its last lines: produced block$/],
  [
    'fails where the present one runs',
    crashed,
    /the present build runs: it exited\. Its last lines: Error: unknown flag$/,
  ],
  ['rewords a line of its log', reworded, /does not say "syncer started"\. .* evha has stopped no member/],
  [
    'rewords the end of the refusal of `rollback`',
    held.replace('less', 'lower'),
    /does not say "is already less/,
  ],
  ['rewords the refusal of a locked store', held.replace('acquire', 'take'), /does not say "Cannot acquire/],
  ['gives no result', '', /the present build runs: the test had no result/],
])('a build that %s is refused, and stays unproved', async (_name, answer, says) => {
  const { context, host, records } = memberWith(answer)
  await expect(tryGuardOnNewBuild(context, host)).rejects.toMatchObject({
    kind: 'blocked',
    message: expect.stringMatching(says),
  })
  expect(await records()).not.toContain('new')
})

test('an application that runs on no throwaway cluster is left to the live test', async () => {
  const { context, host, records } = memberWith(crashed, crashed)
  expect([await tryGuardOnNewBuild(context, host), await tryGuardOnPresentBuild(context, host)]).toEqual([
    false,
    false,
  ])
  expect([await records(), await needsLiveTest(context, host)]).toEqual([[], true])
})

test('a sentence that the present build lacks too holds up no upgrade', async () => {
  const { context, host, records } = memberWith(reworded, reworded)
  expect(await tryGuardOnNewBuild(context, host)).toBe(true)
  expect(await records()).toContain('new')
})

test('a present build that passes the filter is refused too', async () => {
  const { context, host } = memberWith(held, leaked)
  await expect(tryGuardOnPresentBuild(context, host)).rejects.toThrow('cannot stop the present build')
})

test("the throwaway nodes get the member's user, plain flags and lazy mode, and nothing of its key or DA", async () => {
  const { context, host } = memberWith(held)
  await tryGuardOnNewBuild(context, host)
  const argv = host.remote.commands.find(({ says }) => says.includes('throwaway'))?.argv ?? []
  expect(argv).toContain('ev-node')
  expect(argv.filter((word) => word.startsWith('--'))).toEqual([
    '--solo-sequencer=true',
    '--evnode.node.lazy_mode=true',
  ])
  expect(argv.join()).not.toMatch(/token-of-da|da\.example|\/etc\/secret|\/var\/lib\/ev-node/)
})
