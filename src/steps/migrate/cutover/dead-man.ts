import { reads, script } from '../../../base/command.ts'
import { afterStop, clientBootSeconds, rewindClient } from '../../../evm/fit-client.ts'
import { deadManFiles } from '../../../host/dead-man/place.ts'
import { watching } from '../../../host/dead-man/script.ts'
import { changeDecision, type DecisionKey } from '../../../host/fence/decision.ts'
import { putKeyBack } from '../../../host/fence/key-aside.ts'
import { givePermit, permitDirs, takePermit } from '../../../host/fence/permits.ts'
import { restoreTried } from '../../../host/start-files/start-files.ts'
import { startMember } from '../../../host/systemd/start-member.ts'
import { killForGood, startAgain, startUnit } from '../../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { filesOf } from '../tried-files.ts'
import { joining } from './join-source.ts'
import { storeLockDir } from './store-lock.ts'

/** The script of a dead-man's unit in the window and after the commit. */
export function watchScript(context: MigrationContext, host: Host, key: DecisionKey): string {
  const { spec } = host
  if (host !== context.source)
    return watching(context, host, key, 'dead-man-peer.sh', {
      may_start: mayStart(spec),
      start_member: restoreTried(context, spec, filesOf.member, startUnit(spec.unit)),
      take_permit: takePermit(spec, 'raft'),
      kill_member: killForGood(spec.unit),
    })
  return watching(context, host, key, 'dead-man-source.sh', {
    decide_returned: changeDecision(spec, ['open'], 'returned', key),
    restore_files: restoreTried(context, spec, filesOf.sequencer),
    end_guard: context.ops.endOfDetached(storeLockDir(context)),
    fit_client: rewindClient(context, host, afterStop(context, host), clientBootSeconds),
    restore_key: putKeyBack(spec),
    permit_single: givePermit(spec, 'single', 'durable'),
    start_sequencer: startAgain(spec.unit),
    become_member: joining(context),
    start_member: startMember(spec, { stamp: fact(context, 'smoke').stamp }),
  })
}

const mayStart = (spec: NodeSpec) =>
  reads(
    'see whether the member is to come back',
    script('[ -e "$1" ] && [ -e "$2" ]', deadManFiles(spec).disarmed, `${permitDirs(spec).durable}/raft`),
  )
