import { splitMember } from '../../base/host-port.ts'
import { Secret } from '../../base/secret.ts'
import { changedDa } from '../../chain/da/runbook-route.ts'
import type { NextFiles } from '../../check/preflight/starts/needs.ts'
import { peersAgain } from '../../cluster/member/peers.ts'
import { bootstrapAgain, stampOf } from '../../cluster/member/trial/smoke.ts'
import type { TrialContext } from '../../cluster/member/trial/trial.ts'
import { mergeConfig } from '../../evnode/config/config.ts'
import { memberList, named, raftDirAt } from '../../evnode/config/raft-changes.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { raftUnit } from '../../evnode/unit/raft.ts'
import { makeDirs } from '../../host/files/files.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { readStamp } from '../../host/files/stamp.ts'
import { raftMembers } from '../../host/members.ts'
import { serviceUser } from '../../host/service-user.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { staged } from '../../host/systemd/unit-files.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step } from '../../step-kit/step.ts'
import type { ReplaceFacts } from './facts.ts'
import { nextPlace, sparePlace, switchFiles } from './next.ts'
import { hostsThat, type ReplaceContext, waitingIn } from './switch/sides.ts'

/** A Raft directory for the switch, and the members that it names. */
interface WantedRaftDir {
  readonly place: NodeSpec
  readonly runbook: LoadedRunbook
  /** The node's own name in it. */
  readonly nodeId: string
}

function wantedOn(context: ReplaceContext, host: Host): readonly WantedRaftDir[] {
  const { runbook, source } = context
  const { name } = host.spec
  const next = { place: nextPlace(host.spec), runbook, nodeId: name }
  if (!waitingIn(context).spare || host === source) return [next]
  // Under another name it is not in its own list of members, so it votes but never leads with the old list
  // (node.md: Other lists and logs).
  const nodeId = `${name}-waits`
  const nodes = oldNodes(context).map((node) => (node.name === name ? { ...node, name: nodeId } : node))
  return [next, { place: sparePlace(host.spec), runbook: { ...runbook, nodes }, nodeId }]
}

/** The old members with the fields that a list needs. */
function oldNodes(context: ReplaceContext): NodeSpec[] {
  const { leaves } = fact(context, 'check')
  const gone = leaves.flatMap((one) => {
    const member = splitMember(one)
    return member === null
      ? []
      : [{ ...context.source.spec, name: member.name, address: member.host, raftPort: member.port }]
  })
  return [...hostsThat(context, 'stays').map(({ spec }) => spec), ...gone]
}

/**
 * Tries each member that stays like the live sequencer of a migration: beside the running one, with its own home and in
 * a private network.
 */
const beside = (context: ReplaceContext, { remote }: Host, { place, runbook }: WantedRaftDir) => {
  const source = { spec: place, remote }
  const facts = { check: fact(context, 'check') }
  const scene: TrialContext = { ...context, runbook, source, facts, besideLive: true }
  return { source, scene }
}

export const stageMembers: Step<'stageMembers', ReplaceFacts> = {
  name: 'stageMembers',
  plan: (context) => [
    `on ${context.nodes.length} nodes, except the new ones: start a second node on an empty home in a private network until a Raft directory names the members of the runbook; put it beside the live one`,
  ],
  apply: async (context) => {
    await onEach(hostsThat(context, 'stays'), async (host) => {
      for (const wanted of wantedOn(context, host)) {
        const { source, scene } = beside(context, host, wanted)
        await installNext(context, host, wanted)
        if ((await runOk(context, host, readStamp(source.spec))) !== stampOf(scene))
          await bootstrapAgain(scene, source)
      }
    })
    return undefined
  },
  verify: async (context) => {
    let stamp = ''
    for (const host of hostsThat(context, 'stays'))
      for (const wanted of wantedOn(context, host)) {
        const { source, scene } = beside(context, host, wanted)
        stamp = stampOf(scene)
        if ((await runOk(context, host, readStamp(source.spec))) !== stamp)
          return notYet(`${host.spec.name}: its next Raft directory does not name the members yet`)
      }
    return done({ stamp })
  },
  keepsJournal: 'first',
}

/** Makes the next evnode.yaml of each member that stays from its present one. Returns the files by node. */
export const stageListsAgain = (context: ReplaceContext): Promise<Record<string, NextFiles>> =>
  onEach(hostsThat(context, 'stays'), async (host) => {
    for (const wanted of wantedOn(context, host)) await installNext(context, host, wanted)
    const { config, list } = switchFiles(host.spec)
    return { [config]: list }
  })

/**
 * Installs the live configuration with the new lists and the runbook's DA, and once more for the trial, which has its own directory and perhaps
 * its own list.
 */
async function installNext(
  context: ReplaceContext,
  host: Host,
  { place, runbook, nodeId }: WantedRaftDir,
): Promise<void> {
  const { spec } = host
  const owner = serviceUser(context, spec)
  const files = await readNodeFiles(context, host)
  const { unit, configText } = files
  const polls = fact(context, 'check').newDa?.[spec.name]
  const peers = context.facts.layNew?.peers
  const list = {
    ...memberList(spec.name, raftMembers(context.runbook)),
    ...(peers === undefined ? {} : peersAgain(context, host, configText, peers)),
    // The host that leaves may have had the DA node.
    ...(polls === undefined ? {} : await changedDa(context, host, { files, polls })),
  }
  const onTrial = raftUnit(unit, { home: spec.home })
  const moved = Object.entries(onTrial.moved).filter(([key]) => !onTrial.stays.includes(key))
  const trial = {
    ...Object.fromEntries(moved),
    ...memberList(nodeId, raftMembers(runbook)),
    ...raftDirAt(place),
    ...named(nodeId),
  }
  await runOk(context, host, makeDirs('0755', '', [spec.paths.evha, place.paths.evha]))
  await installInOrder(context, host, [
    {
      path: staged(place).config,
      text: new Secret(mergeConfig(configText, trial).text),
      mode: 0o600,
      owner,
    },
    { path: staged(place).unit, text: onTrial.text, mode: unitMode(onTrial.text), owner: '' },
    {
      path: switchFiles(spec).list,
      text: new Secret(mergeConfig(configText, list).text),
      mode: 0o600,
      owner,
    },
  ])
}
