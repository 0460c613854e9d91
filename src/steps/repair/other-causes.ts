// Before a repair replaces files on a guess, it rules out the causes that new files do not cure.
import { advice, onHost, thenResume } from '../../base/advice.ts'
import { byRestart, inspectAccess } from '../../chain/da/access.ts'
import { measureSync } from '../../check/preflight/as-member/pace.ts'
import { raftLinkFindings } from '../../check/preflight/links.ts'
import { kindOf } from '../../cluster/crash-loop.ts'
import { explainError, lacksResources, lacksTxSigner, passesByItself } from '../../evnode/log/errors.ts'
import { fatalErrors } from '../../evnode/log/logs.ts'
import { eventsOfUnit } from '../../host/systemd/log.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { orNull, runOk, stuck } from '../../step-kit/run-command.ts'
import { memberOf, othersOf, type RepairContext } from './sides.ts'

const ofDisk = /input\/output error|read-only file system|no space left on device|disk quota exceeded/i
const ofLink =
  /cannot assign requested address|address already in use|network is unreachable|no route to host/i

/** A member's three syncs for a block then take most of a second. */
const slowSyncMs = 200

export interface Signs {
  /** The member's last error; '' for none. */
  readonly error: string
  /** The errors in the recent log of each other member. */
  readonly others: readonly (readonly string[])[]
  /** null when it was not measured. */
  readonly syncMs: number | null
}

/** Why the member's files are not the cause; null when they may be. */
export function otherCause({ error, others, syncMs }: Signs): string | null {
  if (ofDisk.test(error)) return 'its disk fails'
  if (lacksResources(error)) return 'its host or its unit gives it too little'
  if (lacksTxSigner(error)) return 'its da.tx_signer does not start'
  if (ofLink.test(error)) return 'its network is the cause'
  const isShared = others.every((errors) => errors.some((one) => kindOf(one) === kindOf(error)))
  if (isShared && !passesByItself.test(error)) return 'every member has logged this error'
  return (syncMs ?? 0) >= slowSyncMs ? `its disk takes ${Math.round(syncMs ?? 0)} ms for a sync` : null
}

/** Throws for a link, a disk, a limit, or an error that all members have. Reads only. */
export async function refuseOtherCauses(context: RepairContext, error: string): Promise<void> {
  const member = memberOf(context)
  const { name, unit, raftDir } = member.spec
  const [links, da, others, syncs] = await Promise.all([
    raftLinkFindings(context, [member, ...othersOf(context)]),
    orNull(context, async () => inspectAccess(context, member, await configOn(context, member), byRestart)),
    Promise.all(othersOf(context).map(async (host) => fatalErrors(await eventsOfUnit(context, host)))),
    orNull(context, () => runOk(context, member, measureSync(raftDir))),
  ])
  refuseBlocked([...links, ...(da === null || da.head.kind === 'ok' ? [] : da.findings)], true)
  const rounds = syncs?.match(/^\d+$/gm)?.map(Number)
  const cause = otherCause({ error, others, syncMs: rounds ? Math.min(...rounds) / 1_000 : null })
  if (cause === null) return
  throw stuck(
    `${name} is still not healthy, and new files would not help: ${cause}${error === '' ? '' : `; it said: ${error}`}`,
    advice`${explainError(error)?.cure ?? advice`${onHost(name, `journalctl -u ${unit} -n 50`)}; journalctl -k -n 50`}; ${thenResume}`,
  )
}
