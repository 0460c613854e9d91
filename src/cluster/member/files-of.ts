// The one place that makes a member's evnode.yaml and unit. It asks no host, so a step can install its result and verify it.
import { dirname } from 'node:path'
import { daStartPlace } from '../../chain/da/start-height.ts'
import {
  type ConfigChanges,
  defaultP2pPort,
  mergeConfig,
  type NodeConfig,
} from '../../evnode/config/config.ts'
import { daAddressKey, isPolled } from '../../evnode/config/da-polling.ts'
import { daTokenKey, ownDaKeys } from '../../evnode/config/da-route.ts'
import { effectiveConfig, type StartedNode } from '../../evnode/config/effective.ts'
import { movedListeners, rpcAddressOf } from '../../evnode/config/listeners.ts'
import { isAt, outsideOf, peerIn } from '../../evnode/config/p2p-peers.ts'
import { type Member, type RaftChangesInput, raftChanges } from '../../evnode/config/raft-changes.ts'
import { withDaStart } from '../../evnode/unit/da-start.ts'
import { requiresPermit, withoutPermit } from '../../evnode/unit/permit.ts'
import { type RaftUnit, raftUnit } from '../../evnode/unit/raft.ts'
import { parseUnit, type Unit } from '../../evnode/unit/unit.ts'
import {
  holdsContainer,
  isContained,
  withOwnLauncher,
  withoutContainer,
} from '../../host/container/contained.ts'
import { allMembers } from '../../host/members.ts'
import { signerPath } from '../../host/systemd/unit-files.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** The node whose files a member's are made from: the single sequencer, or another member. */
export interface Model {
  /** '' unless the runbook has this node as it is. */
  readonly name: string
  readonly address: string
  readonly unit: Unit
  readonly configText: string
  /** With the flags and variables of its unit. */
  readonly config: NodeConfig
}

export interface Recipe {
  readonly model: Model
  readonly runbook: Pick<LoadedRunbook, 'nodes' | 'p2p'>
  /** By name. A member without one stays listed as the model lists it. */
  readonly peerIds: Readonly<Record<string, string>>
  /** The member's own settings of DA. */
  readonly da: ConfigChanges
  /** The settings of a new cluster. In a running one a member has the model's, which the operator may have changed. */
  readonly founding?: Required<Pick<RaftChangesInput, 'timing'>> & Pick<RaftChangesInput, 'da'>
  /** By default the member's own address and P2P port. */
  readonly p2pListen?: string
}

export interface MemberFiles {
  readonly config: string
  /** The lines in which that differs from the model's. */
  readonly diff: readonly string[]
  readonly unit: string
}

export function filesOf(spec: NodeSpec, recipe: Recipe): MemberFiles {
  const { model, runbook, da, founding } = recipe
  const { config, configText } = model
  const isModel = spec.name === model.name
  const members = membersIn(recipe)
  // The sequencer keeps its P2P address, because full nodes outside the cluster list it.
  const p2pListen = isModel ? config.p2pListen : recipe.p2pListen
  const ofRaft = raftChanges({
    ...founding,
    node: spec.name,
    members,
    raftDir: spec.raftDir,
    signerPath: dirname(signerPath(spec)),
    rpcAddress: rpcAddressOf(config, spec.rpc, isModel),
    ...(p2pListen === undefined ? {} : { p2pListen }),
    otherPeers: [
      ...(founding ? config.p2pPeers : outsideOf(config.p2pPeers, members)),
      ...runbook.p2p.fullNodes,
    ],
  })
  const unit = memberUnit(spec, model, da, ofRaft)
  const all = { ...unit.moved, ...movedListeners(configText, moveOf(spec, model)), ...ofRaft, ...da }
  const changes = Object.entries(all).filter(([key]) => key in da || !unit.stays.includes(key))
  const { text, diff } = mergeConfig(configText, Object.fromEntries(changes))
  return { config: text, diff, unit: asInstalled(unit.text, spec, config) }
}

function membersIn({ model: { name, config }, runbook, peerIds }: Recipe): Member[] {
  const portOf = (node: NodeSpec) =>
    (node.name === name ? undefined : node.p2pPort) ?? config.p2pPort ?? defaultP2pPort
  return allMembers(runbook, peerIds, portOf).map((member) => ({
    ...member,
    peerId: member.peerId || peerIn(config.p2pPeers.find((entry) => isAt(entry, member)) ?? '').peerId,
  }))
}

const moveOf = (spec: NodeSpec, model: Pick<Model, 'address'>) => ({
  source: model.address,
  own: spec.address,
  described: spec.settings,
})

/** evha's sections in a member's unit, once their settings are taken out. Each copy of a copy would add more of them. */
const emptied =
  /^# (?:Set|Written) by evha.*\n(?:#.*\n)?(?:\[\w+\]\n)+\n+(?=# (?:Set by evha|Written by evha|From the drop-in))/gm

/** The model's unit with this node's own values. No flag overrides `da` or `ofRaft`. */
export function memberUnit(
  spec: NodeSpec,
  model: Pick<Model, 'address' | 'unit'> & { readonly name?: string },
  da: ConfigChanges = {},
  ofRaft: ConfigChanges = {},
): RaftUnit {
  const { unit } = model
  const isMember = requiresPermit(unit.text)
  const made = raftUnit(
    isMember ? parseUnit(withoutPermit(unit.text), unit.dropIns, unit.surroundings) : unit,
    {
      home: spec.home,
      binary: spec.binary,
      ...(spec.passphraseFile === undefined ? {} : { passphraseFile: spec.passphraseFile }),
      ...(spec.user === undefined ? {} : { user: spec.user }),
      ...(spec.execution === undefined ? {} : { execution: spec.execution }),
      address: moveOf(spec, model),
      settings: { ...ofRaft, ...da },
      // A flag with a token may be impossible to remove, so only the runbook asks for that.
      ownDa: [...ownDaKeys(spec), ...Object.keys(da).filter((key) => key !== daTokenKey)],
    },
  )
  const text = isMember ? made.text.replace(emptied, '') : made.text
  // The sequencer runs as before, whatever the runbook says of the new members.
  const runsAsModel = spec.name === model.name || isContained(spec, unit)
  return { ...made, text: runsAsModel ? withOwnLauncher(text, spec) : withoutContainer(text) }
}

/** The DA address of an evnode.yaml, if it makes the member poll. */
export const pollingIn = ({ daAddress }: Pick<NodeConfig, 'daAddress'>): ConfigChanges =>
  isPolled(daAddress) ? { [daAddressKey]: daAddress } : {}

/** A member's unit as it is installed: with its DA start height. */
export const asInstalled = (
  text: string,
  spec: NodeSpec,
  config: Pick<NodeConfig, 'daBlockTimeMs'>,
): string => withDaStart(text, daStartPlace(spec, config), holdsContainer(parseUnit(text)))

/** A node as the model of others. */
export const modelOf = (
  { name, address }: Pick<NodeSpec, 'name' | 'address'>,
  files: StartedNode,
): Model => ({
  name,
  address,
  unit: files.unit,
  configText: files.configText,
  config: effectiveConfig(files),
})
