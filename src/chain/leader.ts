import { orNull } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** undefined where none of these says that it leads, or several do. */
export async function leaderAmong(context: CommonContext, hosts: readonly Host[]): Promise<Host | undefined> {
  const roles = await Promise.all(hosts.map((host) => orNull(context, () => context.rpc(host).raftNode())))
  const leaders = hosts.filter((_, k) => {
    const role = roles[k]
    return role?.kind === 'ok' && role.value.isLeader
  })
  return leaders.length === 1 ? leaders[0] : undefined
}
