import { changes, script } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'
import { permitDropIn } from '../../evnode/unit/permit.ts'
import { writeRecord } from '../../host/fence/member-fence.ts'
import { type Mode, permitDirs } from '../../host/fence/permits.ts'
import { backUpOwnFiles } from '../../host/files/before.ts'
import { makeDirs } from '../../host/files/files.ts'
import { type InstalledFile, installInOrder } from '../../host/files/install-file.ts'
import { type MemberFacts, serviceUser } from '../../host/service-user.ts'
import { permitDropInPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'

/** Installs the fence of a member and makes its user and directories. */
export async function installBase(context: StepContext<MemberFacts>, peer: Host): Promise<void> {
  const { spec } = peer
  const files = homeFiles(spec.home)
  const user = serviceUser(context, spec)
  await runOk(context, peer, backUpOwnFiles(spec))
  await installInOrder(context, peer, [dropInFor(spec, 'raft')])
  // A host that was lost may still have the record of an earlier cluster.
  await runOk(context, peer, writeRecord(spec, ''))
  if (user !== '') await runOk(context, peer, ensureUser(user, spec.home))
  await runOk(context, peer, makeDirs('0750', user, [spec.home, files.configDir, files.data]))
  await runOk(context, peer, makeDirs('0755', '', [spec.paths.evha, permitDirs(spec).durable]))
}

function ensureUser(user: string, home: string) {
  return changes(
    `see that the user ${user} exists`,
    script(
      'id -u "$1" >/dev/null 2>&1 || useradd --system --home-dir "$2" --no-create-home --shell /usr/sbin/nologin "$1"',
      user,
      home,
    ),
  )
}

export function dropInFor(spec: NodeSpec, mode: Mode): InstalledFile {
  const { durable: durableDir, volatile: volatileDir } = permitDirs(spec)
  const text = permitDropIn({ mode, durableDir, volatileDir })
  return { path: permitDropInPath(spec), text, mode: 0o644, owner: '' }
}
