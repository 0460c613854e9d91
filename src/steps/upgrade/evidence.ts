import { textOf } from '../../base/advice.ts'
import { duration } from '../../base/time-words.ts'
import { heightOf } from '../../chain/head.ts'
import { inspectSurroundings, surroundingFindings } from '../../check/preflight/as-member/surroundings.ts'
import { listTrials, proveStarts, withStarts } from '../../check/preflight/starts/prove.ts'
import { untriedStopRows } from '../../cluster/member/trial/stop.ts'
import { imageRow } from '../../cluster/member/version/choose-images.ts'
import { downgradeRows } from '../../cluster/member/version/downgrade.ts'
import { clientChangeInWords, specForecast } from '../../cluster/member/version/install-clients.ts'
import { sharedBinaryRows } from '../../cluster/member/version/shared-files.ts'
import { stageSyncedWrites, syncedWritesRows } from '../../cluster/single/synced-writes.ts'
import { specRows } from '../../evm/upgrade/spec-rows.ts'
import { oldFullNodes } from '../../evnode/version.ts'
import { neighbourRows } from '../../host/container/neighbours.ts'
import { boundDigest } from '../../step-kit/approval-digest.ts'
import type { GateEvidence } from '../../step-kit/facts.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import { unsealedMs } from '../../traffic/intake.ts'
import { keepRoute, routeRows } from '../../traffic/keep-route.ts'
import {
  askedOf,
  hasNewNode,
  takersIn,
  type UpgradeContext,
  type UpgradeFacts,
  versionFile,
} from './facts.ts'
import { blockWithinMs, switchTakesMs } from './switch-unit.ts'

type Rows = GateEvidence['evidence']

export const collectEvidence: Step<'collectEvidence', UpgradeFacts> = {
  name: 'collectEvidence',
  plan: () => [
    'try that both versions can start',
    'show the new version, the trial, and what users will notice',
  ],
  apply: async (context) => {
    await keepRoute(context)
    const { source } = context
    const { live, next } = versionFile(context, source)
    const sequencer = { mode: 'single', on: [source] } as const
    return proveStarts(context, {
      gate: 'restart',
      earlier: context.facts.collectEvidence?.starts,
      fallback: sequencer,
      goal: sequencer,
      prepare: async () => {
        const synced = await stageSyncedWrites(context, source)
        return { next: { [source.spec.name]: hasNewNode(context) ? { ...synced, [live]: next } : synced } }
      },
    })
  },
  changesOnly: (context) => listTrials(context, 'restart', [context.source]),
  verify: async (context, measured) => {
    if (measured === undefined) return notYet('the starts were not tried yet')
    const { client } = askedOf(context)
    const { binarySha256 } = fact(context, 'check')
    const { stop } = fact(context, 'tryVersion')
    const gate: GateEvidence = {
      digest: boundDigest({ runbook: context.runbook.digest, asked: context.asked, binarySha256 }),
      evidence: [
        ...(await nodeRows(context)),
        ...untriedStopRows(stop),
        ...(await syncedWritesRows(context, context.source)),
        [
          'finality',
          'evha finds the submitted blocks on DA, and tells the store; that also heals finality that is stuck',
        ],
        ...(await clientRows(context)),
        [
          'the chain',
          `is down for about ${duration(switchTakesMs(context))}${client === undefined ? '' : ', plus the restart of the execution client'}`,
        ],
        [
          'if it fails',
          `without a block in ${duration(blockWithinMs(context))}, ${context.source.spec.name} restores the old version by itself`,
        ],
        ...userRows(context),
        ...(hasNewNode(context) ? [['afterwards', oldFullNodes] as const] : []),
      ],
    }
    return done(withStarts(gate, measured))
  },
}

async function nodeRows(context: UpgradeContext): Promise<Rows> {
  if (!hasNewNode(context)) return []
  const { binary, image = '' } = askedOf(context)
  const { height } = fact(context, 'tryVersion')
  return [
    ...(await downgradeRows(context, [context.source], fact(context, 'installVersion').image?.pinned)),
    ...(await (binary === undefined ? imageRows(context, image) : binaryRows(context, binary))),
    ['trial', `it knows the unit's flags; both versions read a copy of the store, at block ${height}`],
  ]
}

async function clientRows(context: UpgradeContext): Promise<Rows> {
  const { client } = askedOf(context)
  if (client === undefined) return []
  const { blockTimeMs, head: checked, clientPeers = [] } = fact(context, 'check')
  const head = (await heightOf(context, context.source)) ?? checked.height
  const spec = specForecast(fact(context, 'installVersion'), { nowMs: context.now(), head, blockTimeMs })
  return [
    ...imageRow('client image', client.image, fact(context, 'installVersion').images?.client),
    ['clients', clientChangeInWords(client)],
    ['order', [context.source.spec.name, ...clientPeers].join(', ')],
    ...specRows(spec, context.runbook.traffic.fullNodes),
  ]
}

async function binaryRows(
  context: UpgradeContext,
  { path, sha256 }: { path: string; sha256: string },
): Promise<Rows> {
  const hosts = takersIn(context)
  const before = fact(context, 'check').binarySha256
  return [
    ['binary', `${path}: sha256 ${before.slice(0, 12)}… becomes ${sha256.slice(0, 12)}…`],
    ['on', hosts.map(({ spec }) => spec.name).join(', ')],
    ...(await sharedBinaryRows(context, hosts)),
  ]
}

/** The new image runs as a member's would, so firewall, labels and neighbours matter now, not at the cutover. */
async function imageRows(context: UpgradeContext, image: string): Promise<Rows> {
  const { source } = context
  const found = surroundingFindings(
    source.spec.name,
    await runOk(context, source, inspectSurroundings(source.spec, [])),
  )
  refuseBlocked(found)
  return [
    ...imageRow('image', image, fact(context, 'installVersion').images?.node),
    ['', "in a container of evha on the host's network; your compose file stays as it is"],
    ...found.map(({ what, cure }) => ['warning', `${what}; ${textOf(cure)}`] as const),
    ...(await neighbourRows(context, source)),
  ]
}

function userRows(context: UpgradeContext): Rows {
  const chain = fact(context, 'check')
  if (context.runbook.traffic.route !== null) return routeRows(context)
  if (askedOf(context).client !== undefined)
    return [
      [
        'users',
        'their calls fail while the execution client restarts; with `traffic` in the runbook they wait',
      ],
    ]
  if (chain.execution !== undefined)
    return [['users', 'the execution client runs on, and keeps their transactions']]
  const lost = `requests fail during the pause, and those of the last ${duration(unsealedMs(chain))} may be lost`
  return [['users', `${lost}; with \`traffic\` in the runbook they wait`]]
}
