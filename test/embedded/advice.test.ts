// @module-tag safety
// @module-tag shard-9
// Faults of a cluster. The test types the commands that `evha explain-log` prints for a member's log, and those of `check`.
import { expect, test } from 'vitest'
import { labFiles } from '../../lab/layout.ts'
import { advises } from '../advice.ts'
import { inTurn, on, pastes, tries, types as typesFix, writes } from '../fixes.ts'
import { goesAstray } from './astray.ts'
import { nextBlock } from './chain.ts'
import { daBecomes, includes, sequencerWith, setIncluded } from './da.ts'
import { confirm, does, type Lab, migrate, withLab } from './lab.ts'

const raft = 'var/lib/ev-node/raft'

/** A node that starts slowly drops the blocks of Raft that would show its fork, and is silent from then on. */
const restartIfDropped = `journalctl -u ev-node.service -n 40 | grep -q 'dropping message' && systemctl restart ev-node.service`

/** The first log of these members that has the error. `before` runs ahead of each reading. */
async function logWith(
  lab: Lab,
  error: RegExp,
  nodes = lab.hosts.map(({ name }) => name),
  before = '',
): Promise<string> {
  let found: string | undefined
  await expect
    .poll(
      async () => {
        const logs = await Promise.all(
          nodes.map((node) => lab.on(node, `${before}\njournalctl -u ev-node.service -n 400`)),
        )
        found = logs.find(({ stdout }) => error.test(stdout))?.stdout
        return found
      },
      { interval: 500 },
    )
    .toBeDefined()
  return found ?? ''
}

async function types(lab: Lab, verb: string, ...more: string[]): Promise<void> {
  const { code, stderr } = await lab.evha(verb, lab.runbook, ...more, ...confirm(lab, verb))
  expect(code, stderr).toBe(0)
}

test('a Raft directory without members, a store with other blocks, and Raft directories from a backup', () =>
  withLab(3, async (lab) => {
    const onAll = (command: string) => Promise.all(lab.hosts.map(({ name }) => does(lab, name, command)))
    expect((await migrate(lab, 'cutover', 'commit', 'finish')).code).toBe(0)

    // No leader reaches the node, because that may give it the members after all.
    const alone = 'etc/systemd/system/ev-node.service.d/alone.conf'
    await does(
      lab,
      'node-2',
      `systemctl stop ev-node.service; rm -r ${raft}/*; printf '{"term":1,"votedFor":""}' > ${raft}/raft-stable.db
printf '[Service]\\nPrivateNetwork=yes\\n' > ${alone}; systemctl daemon-reload; systemctl start ev-node.service`,
    )
    advises(
      '`evha repair RUNBOOK NODE` makes a new one',
      await logWith(lab, /only works on new clusters/, ['node-2']),
    )
    await does(lab, 'node-2', `systemctl stop ev-node.service; rm ${alone}; systemctl daemon-reload`)
    await types(lab, 'repair', 'node-2')

    await goesAstray(lab, 'node-3')
    await does(lab, 'node-3', 'systemctl start ev-node.service')
    advises(
      '`evha repair RUNBOOK NODE` replaces its store',
      await logWith(lab, /invalid state|diverged/, ['node-3'], restartIfDropped),
    )
    expect((await lab.evha('check', lab.runbook)).stdout).toContain(`evha repair ${lab.runbook} node-3`)
    await types(lab, 'repair', 'node-3')

    const { stderr } = await lab.on(
      'node-3',
      'systemctl stop ev-node.service; testapp rollback --home "$PWD/var/lib/ev-node" --height 1',
    )
    advises('after `finish` `evha recover RUNBOOK`', stderr)

    // The node writes this line only on an EVM chain, when it is elected with such a store.
    advises(
      '`evha repair RUNBOOK NODE` brings this node back',
      'Error: block not found in store (store may be behind Raft consensus)',
    )
    await does(lab, 'node-3', 'testapp rollback --home "$PWD/var/lib/ev-node" --height 5 --sync-node')
    await types(lab, 'repair', 'node-3')

    await onAll(`cp -a ${raft} backup`)
    for (let blocks = 0; blocks < 5; blocks++) expect(await nextBlock(lab, 60_000)).not.toBeNull()
    await onAll(`systemctl stop ev-node.service; rm -r ${raft}; mv backup ${raft}`)
    await onAll('systemctl start ev-node.service')
    advises('`evha recover RUNBOOK` continues from the highest store', await logWith(lab, /ahead of raft/))
    await types(lab, 'recover')
    expect(await nextBlock(lab, 60_000)).not.toBeNull()
    expect(lab.signedTwice()).toEqual([])
  }))

const patient = { waitMs: 90_000 }
const onMembers = (command: string) =>
  inTurn(...['node-1', 'node-2', 'node-3'].map((name) => on(name, command)))
const faultFile = 'etc/systemd/system/ev-node.service.d/fault.conf'
const withVariable = (text: string) =>
  `printf '[Service]\\nEnvironment=${text}\\n' > ${faultFile}; systemctl daemon-reload`

test('a sequencer that DA refuses, and members whose DA has pruned what they lack', () =>
  withLab(3, async (lab) => {
    await sequencerWith(lab, { 'da.auth_token': 'mine' })
    const tokens = labFiles(lab.stateDir).daToken
    await tries(
      lab,
      [
        {
          breaks: on('node-1', `echo mine read > ${tokens}`),
          says: /no block after \d+ reaches DA/,
          fix: [
            'read what DA answers',
            inTurn(pastes('node-1', /journalctl .*/), on('node-1', `rm ${tokens}`)),
          ],
        },
      ],
      patient,
    )
    expect((await migrate(lab, 'cutover', 'commit', 'finish')).code).toBe(0)

    const prunes = async () => {
      for (const { name } of lab.hosts) setIncluded(lab, name, 2)
      await daBecomes(lab, { window: 100_000, tail: await daBecomes(lab) })
    }
    const archival = inTurn(
      () => daBecomes(lab, { tail: 0 }),
      writes({ 'node.da.address': `${lab.da.address}/archive` }),
    )
    await tries(
      lab,
      [
        {
          breaks: inTurn(
            onMembers('systemctl stop ev-node.service; rm var/lib/evha/da/start-height'),
            prunes,
            onMembers('systemctl start ev-node.service'),
          ),
          says: /DA has pruned what follows/,
          fix: ['take an archival DA node', inTurn(archival, typesFix)],
        },
      ],
      patient,
    )
    await includes(lab)

    const rereads = inTurn(
      on('node-3', 'systemctl stop ev-node.service; rm -f var/lib/evha/da/start-height'),
      async () => setIncluded(lab, 'node-3', 2),
      () => daBecomes(lab, { delayMs: 300 }),
      () => nextBlock(lab, 60_000),
      on('node-3', 'systemctl start ev-node.service'),
    )
    await tries(
      lab,
      [{ breaks: rereads, says: /it catches up with DA/, fix: ['wait, and check again'] }],
      patient,
    )
  }))

test('a leader that makes no block: check leads to its log, and that to its clock', () =>
  withLab(3, async (lab) => {
    expect((await migrate(lab, 'cutover', 'commit', 'finish')).code).toBe(0)
    const restart = inTurn(
      onMembers('systemctl stop ev-node.service'),
      onMembers('systemctl start ev-node.service'),
    )
    const halted = async () => advises('set the clock right', await logWith(lab, /halting block production/))
    await tries(
      lab,
      [
        {
          breaks: inTurn(onMembers(withVariable('EVHA_STANDIN_CLOCK_MS=-600000')), restart, halted),
          says: /the cluster makes no block/,
          fix: [
            'read the log on node-',
            inTurn(onMembers(`rm ${faultFile}; systemctl daemon-reload`), restart),
          ],
        },
      ],
      patient,
    )
  }))

test('a member that replays to an empty client, which has lost its peers too', () =>
  withLab(
    3,
    async (lab) => {
      expect((await migrate(lab, 'cutover', 'commit', 'finish')).code).toBe(0)
      const emptied = inTurn(
        on(
          'node-3',
          `systemctl stop ev-node.service ev-reth.service; rm -r var/lib/ev-reth/*; ${withVariable('EVHA_STANDIN_REPLAY_MS=120')}; systemctl start ev-reth.service`,
        ),
        () => nextBlock(lab, 60_000),
        on('node-3', 'systemctl start ev-node.service'),
      )
      const readsLog = async () =>
        advises('It goes on by itself', await logWith(lab, /execution layer is behind/, ['node-3']))
      await tries(
        lab,
        [
          {
            breaks: inTurn(emptied, readsLog),
            says: /blocks behind the others/,
            fix: ['check whether it catches up'],
          },
          { says: /its execution client is no peer of/, fix: ['--fix', typesFix] },
        ],
        { waitMs: 180_000 },
      )
    },
    '--evm',
  ))

test('a leader that is behind with its submissions, because DA was slow', () =>
  withLab(3, async (lab) => {
    await sequencerWith(lab, { 'da.block_time': '500ms', 'da.batch_max_delay': '500ms' })
    expect((await migrate(lab, 'cutover', 'commit', 'finish')).code).toBe(0)
    const delays = (delayMs: number) => () => daBecomes(lab, { delayMs })
    await tries(
      lab,
      [
        {
          breaks: delays(2_500),
          says: /it leads and catches up with DA/,
          fix: ['wait, and check again', delays(0)],
        },
      ],
      { waitMs: 240_000 },
    )
  }))
