import { reads, sh } from '../base/command.ts'
import { type LogEvent, readLog } from '../evnode/log/logs.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { permitDirs } from './fence/permits.ts'
import { type HostResources, readResources, resourceDirs } from './resources.ts'
import { readUnit, type UnitState, unitProperties } from './systemd/systemd.ts'

/** What one round trip shows of a host's unit. */
export interface HostInspection {
  /** One line `MODE LASTING` for each permit that stands. */
  readonly permits: string
  readonly unit: UnitState
  readonly bootId: string
}

/** The same with what may change while a run waits: room, rights and ports. */
export interface ResourceInspection extends HostInspection {
  readonly resources: HostResources
}

/** Inspects permits, unit and boot id of a host, one right after the other. */
export async function inspectHostState(context: CommonContext, host: Host): Promise<HostInspection> {
  const asked = reads(`inspect ${host.spec.unit}, its permits and the boot id`, inspectHost(host.spec))
  return readInspection(parts(await runOk(context, host, asked)))
}

/** The same with the room and the ports of the host. */
export async function inspectResources(context: CommonContext, host: Host): Promise<ResourceInspection> {
  const { spec } = host
  const says = `inspect ${spec.unit}, its permits, the boot id, room and ports`
  const text = await runOk(context, host, reads(says, inspectHost(spec, resourceDirs(spec))))
  const [permits = '', unit = '', bootId = '', resources = ''] = parts(text, 4)
  return { ...readInspection([permits, unit, bootId]), resources: readResources(resources) }
}

/** A look from its three parts. */
export function readInspection([permits = '', unit = '', bootId = '']: readonly string[]): HostInspection {
  return { permits: permits.trim(), unit: readUnit(unit), bootId: bootId.trim() }
}

function inspectHost(spec: NodeSpec, dirs: readonly string[] = []) {
  const { durable, volatile } = permitDirs(spec)
  return sh('inspect-host.sh', { durable, volatile, unit: spec.unit, properties: unitProperties }, ...dirs)
}

/** What the host waits for before it answers, and how often it looks; the pause between two looks is short. */
export interface WaitsFor {
  /** A text that the log contains then. */
  readonly text: string
  /** The same without a log: a listening socket, as `listenerText` writes it. */
  readonly listener?: string
  readonly pollsMax: number
}

const atOnce: WaitsFor = { text: '', pollsMax: 1 }

/**
 * When the log has no such line, a socket that listens at this many looks counts: an error that ends a start at once
 * has ended it by then.
 */
const listeningPolls = 3

/** A unit, whether it listens, and the last log lines of its running invocation. */
export interface UnitInspection {
  readonly unit: UnitState
  /** The socket listened at enough looks. */
  readonly listens: boolean
  readonly events: readonly LogEvent[]
}

export const readUnitInspection = (text: string): UnitInspection => {
  const [shown = '', listens = '', log = ''] = parts(text)
  return { unit: readUnit(shown), listens: Number(listens) >= listeningPolls, events: readLog(log) }
}

/**
 * A unit, its socket and its log in one round trip. It answers as soon as the log contains the text, the socket has
 * listened long enough, the unit or its process is down, or the looks are used up. Asking systemd costs a host as much
 * as reading the log, so it asks again only when the process is gone; the state is then never older than the log.
 */
export function showUnitAndLog(
  unit: string,
  { text, listener = '', pollsMax }: WaitsFor = atOnce,
  linesMax = 1_000,
) {
  return reads(
    `read state and log of ${unit}`,
    sh('await-unit-log.sh', {
      unit,
      lines: linesMax,
      looks: pollsMax,
      text,
      listener,
      enough: listeningPolls,
      properties: unitProperties,
    }),
  )
}

/**
 * Splits output at lines of `--`; the last part is all the rest. Where that is empty, the part before it may have lost
 * its end.
 */
export function parts(text: string, count = 3): string[] {
  const found = text.split(/^--(?:\n|(?![\s\S]))/m)
  return [...found.slice(0, count - 1), found.slice(count - 1).join('--\n')]
}
