import { advice, thenResume } from '../../base/advice.ts'
import { duration } from '../../base/time-words.ts'
import { prepareMarks, renewMarks } from '../../chain/da/marks.ts'
import { heightOf } from '../../chain/head.ts'
import { refuseSilentDa, whileDaAnswers } from '../../chain/needs-da.ts'
import { whoServes } from '../../check/preflight/starters/who-serves.ts'
import { refuseChanged } from '../../check/preflight/starts/changes.ts'
import { refusingLoops } from '../../cluster/crash-loop.ts'
import { pointless } from '../../cluster/found.ts'
import { again } from '../../cluster/member/version/install-binary.ts'
import { readLastFatalError } from '../../cluster/members.ts'
import { clientStartMaxMs, lastErrorOf } from '../../evm/upgrade/restart-client.ts'
import { binaryOn } from '../../host/binary.ts'
import { holdImages } from '../../host/container/image.ts'
import { fileExists } from '../../host/files/swap.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { runOk, stuck, until } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import { holdInWords, holdUntil, withoutIntake } from '../../traffic/intake.ts'
import { single } from '../../traffic/proxy-config.ts'
import { restartOf } from './clients.ts'
import { askedOf, type UpgradeContext, type UpgradeFacts } from './facts.ts'
import {
  beginSwitch,
  blockWithinMs,
  installSwitch,
  readSwitchState,
  type SwitchState,
  switchedFiles,
} from './switch-unit.ts'

/** systemd's own limit for a stop. */
const stopMaxMs = 90_000
/** A restart also heals a sequencer whose finality has been stuck for long. The chain runs while evha reads DA. */
const lostMarksMs = 600_000
const switchMaxMs = (context: UpgradeContext) =>
  stopMaxMs + 2 * blockWithinMs(context) + (askedOf(context).client === undefined ? 0 : clientStartMaxMs)

export const switchVersion: Step<'switchVersion', UpgradeFacts> = {
  name: 'switchVersion',
  plan: ({ runbook, source }) => [
    ...holdInWords(runbook),
    "read from DA where the sequencer's last blocks are, so that its store keeps finality",
    `restart ${source.spec.name}, without a wait for DA`,
  ],
  // The run may have waited at its gate for days.
  precheck: async (context) => {
    if ((await readSwitchState(context)).stage !== 'untouched') return
    refuseBlocked((await whoServes(context)).findings)
    const { source } = context
    const { binary } = askedOf(context)
    const digestOf = async (path: string) => (await binaryOn(context, source, path)).sha256
    const isSameNode = (await digestOf(source.spec.binary)) === fact(context, 'check').binarySha256
    for (const { live, next } of switchedFiles(context)) {
      const isAsTried =
        live === source.spec.binary
          ? (await digestOf(next)) === binary?.sha256
          : await fileExists(context, source, next)
      if (!isSameNode || !isAsTried)
        throw pointless(
          `${source.spec.name}: ${isSameNode ? live : source.spec.binary} or ${next} has changed since the trial`,
          again('the same words'),
        )
    }
    await refuseChanged(context, [source])
  },
  apply: async (context) => {
    if ((await readSwitchState(context)).stage !== 'untouched') return {}
    const { source } = context
    const pace = fact(context, 'check')
    const stopping = {
      who: single,
      pace,
      until: 'empty',
      renewMarks: () => renewMarks(context, source),
      withClients: askedOf(context).client !== undefined,
    } as const
    // A version that makes no block must accept no transaction. A lazy chain needs one to make its block soon.
    const held = pace.lazyIntervalMs === undefined ? ['switching', 'trying', 'returning'] : ['switching']
    const { image, clients } = fact(context, 'installVersion')
    await holdImages(context, source, [image?.pinned, clients?.[source.spec.name]?.newImage?.image])
    const starters = { hosts: [source], routeOf: configOn }
    await refuseSilentDa(context, starters)
    await installSwitch(context)
    await prepareMarks(context, source, lostMarksMs)
    const switchOver = async (confirmDa: () => Promise<void>) => {
      await confirmDa()
      const height = await heightOf(context, source)
      if (height === null)
        throw stuck(`${source.spec.name}: its node does not answer, so evha has not restarted it`)
      await runOk(context, source, beginSwitch(context, height))
      await holdUntil(context, stopping, {
        timeoutMs: switchMaxMs(context),
        look: async () => {
          await context.sleep(100)
          return !held.includes((await readSwitchState(context)).stage) || null
        },
      })
    }
    await whileDaAnswers(context, starters, (confirm) =>
      withoutIntake(context, stopping, () => switchOver(confirm)),
    )
    return {}
  },
  verify: async (context) =>
    (await readSwitchState(context)).stage !== 'untouched' ? done({}) : notYet('the switch has not begun'),
  keepsJournal: 'first',
}

type Settled = SwitchState & { readonly stage: 'untouched' | 'new' | 'old' }
const isSettled = (seen: SwitchState): seen is Settled => ['untouched', 'new', 'old'].includes(seen.stage)

/** Waits until one of the versions has made a block. */
export async function settleSwitch(context: UpgradeContext): Promise<Settled> {
  const { name, unit } = context.source.spec
  const first = await readSwitchState(context)
  if (isSettled(first)) return first
  // The command that began the switch may have been cut off before it started the unit.
  await runOk(context, context.source, beginSwitch(context, first.before))
  const refuseLoops = refusingLoops(context, [context.source], 1)
  const settled = await until(context, { timeoutMs: switchMaxMs(context), everyMs: 250 }, async () => {
    const seen = await readSwitchState(context)
    if (seen.stage === 'restored') await refuseLoops()
    return isSettled(seen) ? seen : null
  })
  if (settled !== null) return settled
  throw stuck(
    `${name}: neither version has made a block, so the chain is down; the host keeps starting the old version`,
    advice`read why on ${name}: \`journalctl -u ${unit} -u evha-upgrade-${unit}\`; ${thenResume}`,
  )
}

export const awaitBlock: Step<'awaitBlock', UpgradeFacts> = {
  name: 'awaitBlock',
  plan: (context) => [
    `wait ${duration(blockWithinMs(context))} for a block; without one the host restores the old version`,
  ],
  apply: (context) => settleSwitch(context).then(() => undefined),
  verify: async (context) => {
    const { name, unit } = context.source.spec
    const { stage, tried } = await readSwitchState(context)
    if (stage === 'new') return done({})
    if (stage !== 'old') return notYet(`${name} has made no block yet`)
    const own = restartOf(context, context.source)?.own
    // The node is started only after its client has answered.
    if (own !== undefined && tried === '') {
      const said = await lastErrorOf(context, context.source, own)
      throw stuck(
        `${name}: with the new files its execution client ${said === undefined ? 'did not answer' : `says: ${said}`}`,
        `read its log on ${name}: \`${own.unit === '' ? `docker logs ${own.container}` : `journalctl -u ${own.unit}`}\`; fix the cause, then begin again`,
      )
    }
    const error = await readLastFatalError(context, context.source, [tried].filter(Boolean))
    throw stuck(
      `${name}: the new version made no block${error === '' ? '' : `: ${error}`}`,
      `read its log on ${name}: \`journalctl -u ${unit} -u evha-upgrade-${unit}\`; fix the cause, then begin again`,
    )
  },
}
