// Whether each member reaches DA by the runbook's route, and the command that changes that now.
import { type Advice, advice, evha } from '../../base/advice.ts'
import { byCommand, ownFindings } from '../../chain/da/access.ts'
import type { DaAnswers } from '../../chain/da/answers.ts'
import { daPlaceOf, isOnHost } from '../../chain/da/places.ts'
import { limitFindings } from '../../chain/da/polling.ts'
import { type Finding, notes, warns } from '../../step-kit/finding.ts'
import { ifKnown } from '../measured.ts'
import type { Roster } from '../roster.ts'
import type { MemberSettings, NodeSnapshot, Snapshot } from '../snapshot.ts'

/** A restart must be told of the members that are out. */
export function restartOf({ seats, voting }: Roster, node?: string): Advice {
  const without = seats.filter((seat) => !voting.includes(seat)).map(({ spec }) => spec.name)
  return evha('restart', { node, without })
}

const differs = ({ settings }: NodeSnapshot) => (ifKnown(settings)?.otherDa?.length ?? 0) > 0

/** No port can be opened on a host that is lost, and the runbook may name the next DA node already. */
export function accessFindings(node: NodeSnapshot, answers: DaAnswers, roster: Roster): Finding[] {
  const hasQuorum = roster.voting.length >= roster.quorum
  const command = hasQuorum ? restartOf(roster) : evha('restart')
  const change = byCommand(command)
  const lost = roster.seats.find(({ is, spec }) => is === 'hostLost' && isOnHost(daPlaceOf(answers), spec))
  const own = ownFindings(answers, change).map((finding) => {
    if (finding.id !== 'da-unreachable') return finding
    if (differs(node) && hasQuorum)
      return { ...finding, cure: advice`the runbook names another way to DA: ${command}` }
    if (lost === undefined) return finding
    // Only its answer shows whether a DA node is the local DA.
    const cure = advice`that DA node is on ${lost.spec.name}: bring that host back. If it is ev-node's local DA, no other DA node has its blobs. On a real DA network you can use another DA node instead: ${change(node.spec)}`
    return { ...finding, cure }
  })
  const { spec, route, limit } = answers
  if (limit === null) return [...own, unknownLimit(spec.name)]
  const limited = limitFindings(spec.name, route.daAddress, limit, command)
  return [...own, ...limited.filter(({ id }) => id === 'da-request-limit')]
}

const unknownLimit = (name: string): Finding =>
  notes('not-checked', name, {
    what: 'not checked: whether its DA node takes large requests',
    why: 'one submission that does not pass stops finality',
    cure: evha('check'),
    evidence: 'DA limits the rate of requests, or did not answer again',
  })

export function otherDaFindings(
  { spec, otherDa = [] }: MemberSettings,
  { nodes }: Snapshot,
  roster: Roster,
): Finding[] {
  if (otherDa.length === 0) return []
  return [
    warns('da-differs', spec.name, {
      what: `its ${otherDa.join(', ')} ${otherDa.length === 1 ? 'is' : 'are'} not what the runbook names`,
      why: "a member gets the runbook's DA only with a restart by evha",
      cure: restartOf(roster, nodes.filter(differs).length === 1 ? spec.name : undefined),
      evidence: "its evnode.yaml and its unit, compared with the runbook's `da`",
    }),
  ]
}
