import { type HostResources, readResources, surveyResources } from '../../host/resources.ts'
import { readUnit, showUnit, type UnitState } from '../../host/systemd/systemd.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { readSurvey, type Survey, surveyHost } from './survey.ts'

/** What evha saw of one host. */
export interface SeenHost {
  readonly host: Host
  readonly survey: Survey
  readonly unit: UnitState
  readonly resources: HostResources
}

/** Inspects files, unit, room and rights of a host at once. `user` is the service user, '' for root. */
export async function inspectHost(context: CommonContext, host: Host, user: string): Promise<SeenHost> {
  const { spec } = host
  const [survey, unit, resources] = await Promise.all([
    runOk(context, host, surveyHost(spec)),
    runOk(context, host, showUnit(spec.unit)),
    runOk(context, host, surveyResources(spec, user)),
  ])
  return { host, survey: readSurvey(survey), unit: readUnit(unit), resources: readResources(resources) }
}

/**
 * How far a host's clock is off the source's, ms. Both were read within `tookMs`, so a smaller difference counts as
 * none: this only has to find clocks that are seconds off.
 */
export function skewOf({ survey }: SeenHost, source: SeenHost | undefined, tookMs: number): number {
  const off = source === undefined ? 0 : survey.clockMs - source.survey.clockMs
  return Math.abs(off) <= tookMs ? 0 : off
}
