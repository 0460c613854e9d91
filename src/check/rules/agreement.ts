import { type Departure, departures } from '../../evnode/config/agreement.ts'
import { changedTogether } from '../../evnode/config/may-differ.ts'
import { shownValue } from '../../evnode/config/text.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { ifKnown } from '../measured.ts'
import type { Roster } from '../roster.ts'
import type { Snapshot } from '../snapshot.ts'
import { ofCluster } from './rule.ts'

/** A member whose settings are unknown, or are not a member's, has its own finding. */
export function departuresIn({ nodes }: Snapshot, { leader }: Roster): Departure[] {
  const members = nodes
    .flatMap(({ settings }) => ifKnown(settings) ?? [])
    .filter(({ damage }) => damage !== 'raft')
  return departures(
    members.map(({ spec, config, namespaces }) => ({
      name: spec.name,
      agreed: config.agreed,
      running: namespaces,
    })),
    leader,
  )
}

export const membersAgree = ofCluster(
  "whether the members' settings agree",
  'canBlock',
  (snapshot, roster) => {
    const all = departuresIn(snapshot, roster)
    return snapshot.nodes.flatMap(({ spec }) => {
      const own = all.filter(({ name }) => name === spec.name)
      return own.length === 0 ? [] : differs(spec, own)
    })
  },
)

function differs(spec: NodeSpec, own: readonly Departure[]): Finding {
  const keys = own.map(({ key }) => key).join(', ')
  const inFiles = own.filter(({ by }) => by === 'files')
  const restart = `evha restart RUNBOOK --node ${spec.name}`
  const wanted = inFiles.map(({ key, usual }) =>
    usual === null
      ? `${key} to the value with which the members were started`
      : `${key} to ${shownValue(key, usual)}`,
  )
  return blocks('settings-differ', spec.name, {
    what: `${inFiles.length === 0 ? 'its process still runs' : 'it is configured'} with another ${keys} than the chain uses`,
    why: own.every(({ key }) => changedTogether.includes(key))
      ? "the chain's pace would change whenever this member leads"
      : 'as the leader it would not use DA as the other nodes do, and finality would stop',
    cure:
      inFiles.length === 0
        ? restart
        : `on ${spec.name} set ${wanted.join(' and ')}, in ${configPath(spec)} or in the flag that overrides it. If it has started since that edit: ${restart}`,
    evidence:
      inFiles.length === 0
        ? 'GetNamespace of each member'
        : inFiles.map(({ key, value }) => `its ${key} is ${shownValue(key, value)}`).join(', '),
  })
}
