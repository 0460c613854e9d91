import { rethrowIfStopped } from '../../base/errors.ts'
import { noteFormerMembers } from '../../cluster/keys/former-members.ts'
import { removeKeyCopies, secretsOf } from '../../cluster/keys/remove-copies.ts'
import { stopForGood } from '../../cluster/stop/member.ts'
import { retireClient } from '../../evm/install/retire.ts'
import { takePermit } from '../../host/fence/permits.ts'
import { raftMembers } from '../../host/members.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { bootId, disableUnit } from '../../host/systemd/systemd.ts'
import { onEach, orNull, runOk, stuck } from '../../step-kit/run-command.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import { hostsThat, type ReplaceContext } from './switch/sides.ts'

/** Most members leave because their host is gone, so evha does not wait long for it. */
const answerMs = 10_000

/** The members that leave for good. One that has only changed its address is not among them. */
export function leavers(context: ReplaceContext): string[] {
  const { leaves, moved = {} } = fact(context, 'check')
  return leaves.filter((one) => !Object.values(moved).includes(one))
}

/** Fences each former member that answers, and removes evha's copies of its secrets. Returns sentences about what stays. */
export async function retireLeavers(context: ReplaceContext): Promise<string[]> {
  const gone = leavers(context)
  const results = await Promise.all(gone.map((member) => retire(context, member)))
  const unreached = gone.filter((_, k) => results[k]?.isDone === false)
  const returned = raftMembers({ nodes: hostsThat(context, 'comes').map(({ spec }) => spec) })
  await onEach(context.nodes, (host) =>
    runOk(context, host, noteFormerMembers(host.spec, unreached, returned)),
  )
  return results.flatMap(({ left }) => left)
}

async function retire(context: ReplaceContext, member: string): Promise<{ isDone: boolean; left: string[] }> {
  let why = 'it knows no login for that host'
  try {
    const left = await context.onFormerHost?.(member, (host) => retireOn(context, host, member))
    if (left) return { isDone: true, left }
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    why = thrown.message
  }
  const secrets = secretsOf(context.source, fact(context, 'check'))
  const warning = `${member} is no longer a member, and may still have ${secrets}. Disable its unit there and remove that, because evha could not: ${why}`
  context.tell(warning)
  return { isDone: false, left: [warning] }
}

async function retireOn(context: ReplaceContext, host: Host, member: string): Promise<string[]> {
  const { spec } = host
  const answer = orNull(context, () => runOk(context, host, bootId()))
  if ((await Promise.race([answer, context.sleep(answerMs).then(() => null)])) === null)
    throw stuck('the login to its host failed')
  // Its address or its login may lead to another host by now, even to a member.
  const { raft } = await configOn(context, host)
  if (`${raft.nodeId}@${raft.address}` !== member) throw stuck(`${spec.ssh.host} has another node now`)
  const [keeper] = hostsThat(context, 'stays')
  if (keeper === undefined) throw stuck('no member that stays answers')
  await runOk(context, host, takePermit(spec, 'raft'))
  await runOk(context, host, disableUnit(spec.unit))
  await stopForGood(context, host)
  const left = await removeKeyCopies(context, host, keeper, fact(context, 'check'))
  await runOk(context, host, retireClient(spec))
  return left
}
