// Gives the members' fences the chain's DA namespaces, and renews them at a planned change.

import { WhyNot } from '../../base/why-not.ts'
import { chainRecord, recordOf, refusedBy } from '../../evnode/on-host/namespace-record.ts'
import { installMemberFence, recordedOn, writeRecord } from '../../host/fence/member-fence.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { comparedMember } from '../agreement.ts'

/** For a member that evha has just started with the chain's settings. One that does not answer gets its record from `check --fix`. */
export async function fenceMember(context: CommonContext, host: Host): Promise<void> {
  await runOk(context, host, installMemberFence(host.spec))
  const record = context.dryRun ? 'NAMESPACES' : chainRecord(await comparedMember(context, host), 1)
  if (record !== null) await runOk(context, host, writeRecord(host.spec, record))
}

/**
 * Before these hosts start again. If the files of all `members` name the same namespaces, those are the chain's from now on.
 * Otherwise it returns why the fence of one of the hosts will refuse its start.
 */
export async function renewRecords(
  context: CommonContext,
  hosts: readonly Host[],
  members: readonly Host[],
): Promise<WhyNot | null> {
  if (context.dryRun) return null
  const configOf = (host: Host) => orNull(context, () => configOn(context, host))
  const refused = await Promise.all(
    hosts.map(async (host) => {
      const [config, recorded] = await Promise.all([configOf(host), recordedOn(context, host)])
      if (config === null) return []
      const [first] = refusedBy({ name: host.spec.name, agreed: config.agreed, recorded })
      return first === undefined ? [] : [{ ...first, host, record: recordOf(config) }]
    }),
  )
  const [first] = refused.flat()
  if (first === undefined) return null
  const configs = await Promise.all(members.map(configOf))
  if (members.length === 0 || configs.some((config) => config === null || recordOf(config) !== first.record))
    return new WhyNot(`${first.name} would not start, because it has another ${first.key} than the chain`)
  await Promise.all(
    refused.flat().map(({ host }) => runOk(context, host, writeRecord(host.spec, first.record))),
  )
  return null
}
