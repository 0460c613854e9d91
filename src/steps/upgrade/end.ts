import { advice, thenResume } from '../../base/advice.ts'
import { blocksBetween, longestGapMs } from '../../chain/blocks.ts'
import { untilSubmitted } from '../../chain/da/progress.ts'
import { hashAt, heightOf } from '../../chain/head.ts'
import { seeImageRuns } from '../../cluster/member/version/install-image.ts'
import { forgetOld, removeUnused, swapFiles } from '../../cluster/member/version/swap.ts'
import { syncedFiles } from '../../cluster/single/synced-writes.ts'
import { oldFullNodes } from '../../evnode/version.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { memberContainer } from '../../host/container/launcher.ts'
import { endRestoring } from '../../host/start-files/start-files.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { contradiction, onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step, sourceIfThere } from '../../step-kit/step.ts'
import { routeNote } from '../../traffic/keep-route.ts'
import { seenUsers } from '../../traffic/users.ts'
import { endClients } from './clients.ts'
import {
  askedOf,
  hasNewNode,
  takersIn,
  type UpgradeContext,
  type UpgradeFacts,
  versionFile,
} from './facts.ts'
import { settleSwitch } from './switch.ts'
import { removeSwitch, type SwitchState } from './switch-unit.ts'
import { removeTrial } from './trial.ts'

type Result = Omit<UpgradeFacts['endUpgrade'], 'leftBehind'>

export const endUpgrade: Step<'endUpgrade', UpgradeFacts> = {
  name: 'endUpgrade',
  withoutLost: 'any',
  plan: () => ['see that the new blocks continue the old ones; the old version stays beside the new one'],
  apply: async (context) => {
    const { source, nodes, facts } = context
    const result: Result = nodes.includes(source) ? await endOnSource(context) : { runs: 'unknown' }
    const kept = await onEach(takersIn(context), async (host) => {
      const files = [versionFile(context, host)]
      if (result.runs === 'new' && host !== source)
        await runOk(context, host, swapFiles('take the new binary', host.spec, files, 'new', 'stay'))
      return runOk(context, host, removeUnused(files))
    })
    const clients = await endClients(context, result.runs === 'new')
    const leftBehind = [
      ...Object.entries(kept).flatMap(([name, path]) =>
        path === '' ? [] : `${name}: ${path}, as it was before`,
      ),
      ...clients.leftBehind,
      ...(result.runs === 'new' ? containerNote(context) : []),
      ...(facts.collectEvidence === undefined ? [] : routeNote(context)),
    ]
    return {
      ...result,
      ...(await endRestoring(context, sourceIfThere(context), 'remove')),
      leftBehind,
      notes:
        result.runs === 'new'
          ? [...(result.notes ?? []), ...clients.notes, ...(hasNewNode(context) ? [oldFullNodes] : [])]
          : [],
    }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.runs === undefined
        ? notYet('evha did not see which version runs')
        : done({ leftBehind: [], ...measured, runs: measured.runs }),
    ),
}

async function endOnSource(context: UpgradeContext): Promise<Result> {
  const { source } = context
  const seen = await settleSwitch(context)
  const { stage: runs } = seen
  await runOk(context, source, removeSwitch(context))
  await removeTrial(context)
  for (const file of syncedFiles(source)) await runOk(context, source, forgetOld([file]))
  if (runs === 'untouched') return { runs: context.dryRun ? 'new' : runs }
  const { image } = askedOf(context)
  if (runs === 'new' && image !== undefined) await seeImageRuns(context, source, image)
  const notes = runs === 'new' ? await notOnDa(context, seen.after) : []
  return { runs, notes, ...(await gapOf(context, seen)), ...(await seenUsers(context)) }
}

/** A new version may make blocks, and yet fail to submit them. The run ends all the same, so that another can go back. */
async function notOnDa(context: UpgradeContext, height: number): Promise<string[]> {
  const { source } = context
  const missing = await untilSubmitted(context, [source], height, await configOn(context, source))
  return missing === null
    ? []
    : [`WARNING: the new version makes blocks, but ${missing.why}. Type: evha check RUNBOOK`]
}

/** Throws unless the blocks around the restart are one chain. */
async function gapOf(context: UpgradeContext, { before, after }: SwitchState): Promise<{ gapMs?: number }> {
  const { source } = context
  const { name, unit } = source.spec
  const { head } = fact(context, 'check')
  const blocks = await blocksBetween(context, source, before, after)
  const known = await hashAt(context, source, head.height)
  if ((await heightOf(context, source)) === null)
    throw stuck(
      `${name}: its node made a block, but does not answer now`,
      advice`read why: \`journalctl -u ${unit}\`; ${thenResume}`,
    )
  if (known !== null && known !== head.hash)
    throw contradiction(`${name} has another block ${head.height} than before the restart`)
  const unlinked = blocks?.find(({ header }, k) => k > 0 && header.lastHeaderHash !== blocks[k - 1]?.hash)
  if (unlinked !== undefined)
    throw contradiction(`${name}: block ${unlinked.header.height} does not continue the block before it`)
  return blocks === null ? {} : { gapMs: longestGapMs(blocks) }
}

function containerNote(context: UpgradeContext): string[] {
  const { spec } = context.source
  if (askedOf(context).image === undefined) return []
  const member = memberContainer(containerDir(spec))
  const names = member.replace(/member$/, 'names')
  return [
    `${spec.name}: the sequencer runs in ${member}-single; ${names} keeps the names of your stopped container`,
  ]
}
