import { advice, onHost, thenResume } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { duration } from '../../base/time-words.ts'
import { bootId } from '../../host/systemd/systemd.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { orNull, runOk, stuck, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** A server may test its memory and its disks for minutes. */
const bootMaxMs = 900_000

/** Throws unless a boot starts the host's node. */
export async function refuseDisabled(context: CommonContext, host: Host): Promise<void> {
  const { name, unit } = host.spec
  if ((await unitStateOn(context, host)).unitFileState !== 'enabled')
    throw blocked(`${name}: a reboot does not start ${unit}`, onHost(name, `systemctl enable ${unit}`))
}

/** Waits for the host's answer; with `isAsked`, for an answer from its next boot. Throws when none comes. */
export async function hasRebooted(
  context: CommonContext,
  host: Host,
  before: string,
  isAsked: boolean,
): Promise<boolean> {
  const { name } = host.spec
  const now = await until(context, { timeoutMs: bootMaxMs, everyMs: 1_000, dryRun: '' }, async () => {
    const id = await orNull(context, () => runOk(context, host, bootId()))
    return isAsked && id === before ? null : id
  })
  if (now !== null) return now !== before
  throw stuck(
    `${name} is not back ${duration(bootMaxMs)} after its reboot; the other members keep running`,
    advice`check the console of ${name}, ${thenResume}`,
  )
}
