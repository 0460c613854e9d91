import { advice, cited } from '../base/advice.ts'
import { type ComparedMember, departures } from '../evnode/config/agreement.ts'
import { changedTogether } from '../evnode/config/may-differ.ts'
import { configOn } from '../host/systemd/started-node.ts'
import { orNull, stuck } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** Empty when its files cannot be read. */
export async function comparedMember(context: CommonContext, host: Host): Promise<ComparedMember[]> {
  const [config, answer] = await Promise.all([
    orNull(context, () => configOn(context, host)),
    context.rpc(host).namespace(),
  ])
  const running = answer.kind === 'ok' ? answer.value : undefined
  return config === null ? [] : [{ name: host.spec.name, agreed: config.agreed, running }]
}

/**
 * Throws while a follower would not continue the chain on DA. Raft chooses the next leader, so a planned hand-over needs
 * every follower to agree. Another pace does no lasting harm, and a restart may be about to change it.
 */
export async function refuseDeparting(
  context: CommonContext,
  members: readonly Host[],
  leader: string,
): Promise<void> {
  if (context.dryRun) return
  const all = (await Promise.all(members.map((host) => comparedMember(context, host)))).flat()
  // All files may have been changed on purpose, so files and processes are compared each among themselves.
  const found = [
    ...departures(
      all.map(({ name, agreed }) => ({ name, agreed })),
      leader,
    ),
    ...departures(all, leader).filter(({ by }) => by === 'process'),
  ].find(({ name, key }) => name !== leader && !changedTogether.includes(key))
  if (found !== undefined)
    throw stuck(
      `${leader} keeps the lead, because ${found.name} could be elected, and it has another ${found.key} than the other members`,
      advice`${cited('abort')} ends this run; ${cited('check')} says what to change on ${found.name}`,
    )
}
