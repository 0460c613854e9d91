import { type Command, changes, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { type HostInspection, parts, readInspection } from '../inspect.ts'
import { readUnit, type UnitState, unitProperties } from '../systemd/systemd.ts'
import { permitDropInPath } from '../systemd/unit-files.ts'
import { permitDirs } from './permits.ts'

/** The state of the fence, and the result of the start. */
export interface FenceTried {
  readonly look: HostInspection
  /** null: the fence did not stand, so nothing was started. */
  readonly start: { readonly exitCode: number; readonly said: string; readonly after: UnitState } | null
}

/** Inspects the fence and starts the unit only if it stands, in one round trip; systemd must refuse the start. */
export function tryFence(spec: NodeSpec): Command {
  const { durable, volatile } = permitDirs(spec)
  return changes(
    `see that ${spec.unit} is fenced, then try to start it`,
    sh('try-fence.sh', {
      durable,
      volatile,
      unit: spec.unit,
      dropin: permitDropInPath(spec),
      properties: unitProperties,
    }),
  )
}

export function readFenceTried(text: string): FenceTried {
  const [permits = '', shown = '', boot = '', tried = '', after = ''] = parts(text, 5)
  const look = readInspection([permits, shown, boot])
  const [code = '', ...said] = tried.split('\n')
  if (code === '') return { look, start: null }
  return { look, start: { exitCode: Number(code), said: said.join('\n').trim(), after: readUnit(after) } }
}
