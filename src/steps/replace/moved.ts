// A member whose address has changed leaves and comes. Its host keeps its key, its identity and the tables of its store.
import { changes, script } from '../../base/command.ts'
import { Secret } from '../../base/secret.ts'
import { changedDa } from '../../chain/da/runbook-route.ts'
import { membersIn } from '../../check/rules/settings.ts'
import { filesOf, modelOf } from '../../cluster/member/files-of.ts'
import { installBase } from '../../cluster/member/install-base.ts'
import { takePermit } from '../../host/fence/permits.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { removeGuard } from '../../host/guard/member-guard.ts'
import { raftMembers } from '../../host/members.ts'
import { serviceUser } from '../../host/service-user.ts'
import { configOn, readNodeFiles } from '../../host/systemd/started-node.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import { onEach, orNull, runOk } from '../../step-kit/run-command.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import type { Change } from './facts.ts'
import { named, type ReplaceContext } from './switch/sides.ts'

/** The leaver that each coming host has, by the new name. Its Raft address proves nothing, because the operator may have edited it. */
export async function movedAmong(
  context: ReplaceContext,
  { stays, comes, leaves }: Change,
): Promise<Record<string, string>> {
  if (leaves.length === 0) return {}
  const staying = raftMembers({ nodes: named(context, stays).map(({ spec }) => spec) })
  const had = await onEach(named(context, comes), async (host) => {
    const raft = (await orNull(context, () => configOn(context, host)))?.raft
    if (raft?.enable !== true || !staying.every((one) => membersIn(raft).includes(one))) return undefined
    return leaves.find((one) => one.startsWith(`${raft.nodeId}@`))
  })
  return Object.fromEntries(Object.entries(had).flatMap(([name, one]) => (one ? [[name, one]] : [])))
}

export const hasMoved = (context: ReplaceContext, { spec }: Host): boolean =>
  fact(context, 'check').moved?.[spec.name] !== undefined

/** Ends the old member for good, and gives its evnode.yaml the new address and the runbook's DA. Its old Raft log would outvote the new members. */
export async function moveMember(context: ReplaceContext, host: Host): Promise<void> {
  const { spec } = host
  await runOk(context, host, takePermit(spec, 'raft'))
  const end = script('. unit-control.sh\nsystemctl disable "$1"\nend_unit "$1" || kill_unit "$1"', spec.unit)
  await runOk(context, host, changes(`stop and disable ${spec.unit}`, end, { timeoutMs: 120_000 }))
  // The guard's notes are about the store and the Raft log that the member had.
  await runOk(context, host, removeGuard(spec))
  await runOk(context, host, reloadUnits())
  await installBase(context, host)
  const files = await readNodeFiles(context, host)
  // The model is the member at its old address, which the runbook no longer has.
  const model = modelOf({ name: '', address: '' }, files)
  const { p2pListen } = model.config
  const { config } = filesOf(spec, {
    model,
    runbook: context.runbook,
    peerIds: {},
    da: await changedDa(context, host, { files }),
    ...(/^\/ip[46]\/(0\.0\.0\.0|::)\//.test(p2pListen) ? { p2pListen } : {}),
  })
  const text = new Secret(config)
  const owner = serviceUser(context, spec)
  await installInOrder(context, host, [{ path: configPath(spec), text, mode: 0o600, owner }])
}
