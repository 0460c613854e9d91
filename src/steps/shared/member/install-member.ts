import { isContained } from '../container/contained.ts'
import { layInOrder } from '../host/files/install-file.ts'
import type { MemberFacts } from '../host/service-user.ts'
import { readNodeFiles } from '../host/systemd/started-node.ts'
import { reloadUnits } from '../host/systemd/systemd.ts'
import { unitPath } from '../host/systemd/unit-files.ts'
import { must } from '../run-command.ts'
import type { Host, StepContext } from '../step.ts'
import { copyEnvironment } from './copy-environment.ts'
import { layGround } from './install-base.ts'
import { layContainer, makeContainer } from './install-container.ts'
import { layFiles } from './install-files.ts'
import { layBinary } from './install-identity.ts'
import { memberUnit } from './member-unit.ts'

type Context = StepContext<MemberFacts>

/**
 * Lays everything of a member on a bare host except its store and its Raft directory, as a good member has it. The
 * permit's drop-in comes first, so that nothing can start the node before it gets a permit.
 */
export async function layMember(context: Context, good: Host, host: Host): Promise<void> {
  const scene = { ...context, source: good, peers: [host], nodes: [good, host] }
  const { unit } = await readNodeFiles(context, good)
  const { spec } = host
  await layGround(scene, host)
  await (isContained(spec, unit) ? layContainer(scene, host, unit) : layBinary(scene, host))
  await copyEnvironment(scene, unit)
  await layFiles(scene, good, host)
  const { text } = memberUnit(good, unit, spec)
  await layInOrder(context, host, [{ path: unitPath(spec), text, mode: 0o644, owner: '' }])
  await must(context, host, reloadUnits())
  if (isContained(spec, unit)) await makeContainer(context, host, text)
}
