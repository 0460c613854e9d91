// What the guards have seen of the clocks (guard-clock.sh).

import { duration } from '../../base/time-words.ts'
import { guardSilenceMaxMs } from '../../host/guard/guard-status.ts'
import { blocks, everyNode } from '../../step-kit/finding.ts'
import { ifKnown, known } from '../measured.ts'
import { ofCluster, ofEachNode, type Rule } from './rule.ts'

const oddClocks: Readonly<Record<string, string>> = {
  'clock-ahead': "its clock has jumped ahead of the other members' clocks",
  'clock-differs': "its clock differs from the other members' clocks by more than ten seconds",
}

export const clockRules: readonly Rule[] = [
  ofEachNode("its guard's view of the clock", 'canBlock', ({ settings }) => {
    const { spec, guard } = known(settings)
    const what = oddClocks[guard.absent]
    if (what === undefined) return []
    return [
      blocks('clock-off', spec.name, {
        what: `${what}, so its guard does not let it lead`,
        why: 'one block from the future would stop the chain until the other clocks have reached its time',
        cure: `compare \`date -u\` on the members, and set the wrong clock right: timedatectl set-ntp true. The guard then lets ${spec.name} lead again`,
        evidence: `the guard's status is ${guard.absent}`,
      }),
    ]
  }),
  ofCluster('whether the chain waits for the clock', 'canBlock', ({ nodes }, { quorum }) => {
    const guards = nodes
      .flatMap(({ settings }) => ifKnown(settings)?.guard ?? [])
      .filter(({ silentMs }) => silentMs !== null && silentMs <= guardSilenceMaxMs)
    const waits = guards.flatMap(({ clockWait }) => clockWait ?? [])
    // By the clock that made the block it is not from the future.
    const jumped = guards.filter(
      ({ clockWait, absent }) => clockWait === undefined && absent === 'clock-ahead',
    )
    if (waits.length === 0 || waits.length + jumped.length < quorum) return []
    const until = new Date(Math.max(...waits.map(({ untilMs }) => untilMs))).toISOString().replace('.000', '')
    const left = duration(Math.min(...waits.map(({ leftMs }) => leftMs)))
    return [
      blocks('chain-waits-for-clock', everyNode, {
        what: `the chain waits for the clock until ${until}, which is in ${left}`,
        why: "the last block has that time, because its leader's clock was ahead. No later block may have an earlier time",
        cure: `set the clock of the last leader right, and wait until ${until}. The chain then continues by itself; no restart, repair or recovery shortens the wait`,
        evidence: `the guards of ${waits.length} members read that time in their Raft logs`,
      }),
    ]
  }),
]
