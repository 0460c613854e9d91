// The unit on the sequencer's host that runs switch-version.sh.

import { advice, thenResume } from '../../base/advice.ts'
import { type Command, changes, reads, script } from '../../base/command.ts'
import { quoteAll } from '../../base/quote.ts'
import { shellProgram } from '../../base/shell-files.ts'
import { marksPath } from '../../chain/da/marks.ts'
import { heightQuestion, withStoreSettings } from '../../chain/offline-height.ts'
import { type NewFile, swapFiles } from '../../cluster/member/version/swap.ts'
import { syncedFiles } from '../../cluster/single/synced-writes.ts'
import { afterStop, clientBootSeconds, rewindClient } from '../../evm/fit-client.ts'
import { restartClientWords } from '../../evm/upgrade/restart-client.ts'
import { execQuote } from '../../evnode/unit/exec-start.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { memberContainer } from '../../host/container/launcher.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { lockDir } from '../../host/files/tree.ts'
import { type Restoring, restoreTried } from '../../host/start-files/start-files.ts'
import { runOk, stuck } from '../../step-kit/run-command.ts'
import { fact } from '../../step-kit/step.ts'
import { clientFiles, restartOf } from './clients.ts'
import { askedOf, hasNewNode, type UpgradeContext, versionFile } from './facts.ts'

const stages = ['switching', 'trying', 'returning', 'restored', 'new', 'old'] as const

export interface SwitchState {
  readonly stage: (typeof stages)[number] | 'untouched'
  /** Heights on both sides of the restart. */
  readonly before: number
  readonly after: number
  /** An invocation of the new version; '' without one. */
  readonly tried: string
}

/** A node may wait 30 s for its peers (node.md: P2P wait); the rest is for an entrypoint and a busy host. */
const startMaxMs = 60_000

/** The usual downtime: the stop, the start and the first block. */
export function switchTakesMs(context: UpgradeContext): number {
  const { openMs = 0, stop } = context.facts.tryVersion ?? {}
  const stopMs = stop === undefined || 'untried' in stop ? 350 : stop.stopMs
  return stopMs + 1_650 + 2 * fact(context, 'check').blockTimeMs + openMs
}

export function blockWithinMs(context: UpgradeContext): number {
  const { blockTimeMs, lazyIntervalMs = 0 } = fact(context, 'check')
  const openMs = context.facts.tryVersion?.openMs ?? 0
  return Math.ceil((startMaxMs + 2 * blockTimeMs + lazyIntervalMs + 3 * openMs) / 1_000) * 1_000
}

/** The state stays with the run's journal, so that a resumed run finds the result after the unit is gone. */
function switchPaths({ source: { spec }, run }: UpgradeContext) {
  const [unit, dir] = [`evha-upgrade-${spec.unit}`, `${spec.paths.evha}/runs/${run}`]
  return {
    unit,
    unitFile: `${spec.paths.units}/${unit}`,
    program: `${dir}/switch.sh`,
    state: `${dir}/switch`,
  }
}

/** The files that the switch exchanges. */
export const switchedFiles = (context: UpgradeContext): NewFile[] => [
  ...(hasNewNode(context) ? [versionFile(context, context.source)] : []),
  ...syncedFiles(context.source),
  ...clientFiles(context, context.source),
]

/** After its kill a node could not start with a smaller memtable than it runs with. Its store is then opened with room first. */
function fitMemtableText(context: UpgradeContext): string {
  const { spec } = context.source
  const fits = quoteAll(withStoreSettings(spec, ['false'], 'outgrown'))
  return `${fits} || { stop_node; ${quoteAll(heightQuestion(context, spec, 'outgrown'))}; }`
}

/** Stand for the two numbers that only the program on the host knows. */
const [knownMark, waitMark] = [-1, -2]

function fitClientText(context: UpgradeContext): string {
  const { source } = context
  const [fit] = rewindClient(context, source, afterStop(context, source, knownMark), waitMark)
  const variables = new Map([
    [`${knownMark}`, '"$known"'],
    [`${waitMark}`, '"$clientWait"'],
  ])
  return fit === undefined
    ? ':'
    : `stop_node\n${fit.argv.map((word) => variables.get(word) ?? quoteAll([word])).join(' ')}`
}

function switchProgram(context: UpgradeContext): string {
  const { spec } = context.source
  const client = restartOf(context, context.source)
  // The launcher takes the image from the member's container, and makes a missing one from the compose file.
  const quotedContainer = quoteAll([memberContainer(containerDir(spec))])
  const andRemoveContainer =
    askedOf(context).image === undefined
      ? ''
      : ` && { docker rm --force ${quotedContainer} || ! docker inspect ${quotedContainer}; }`
  const restoreCommandLine = (whileRunning: Pick<Restoring, 'whileRunning'>, then?: Command) =>
    quoteAll(
      restoreTried(context, spec, { gate: 'restart', side: 'now', which: 'edits', ...whileRunning }, then)
        .argv,
    )
  const installFunction = (files: 'new' | 'old') =>
    `install_${files}() {\n${restoreCommandLine({ whileRunning: true }, swapFiles('', spec, switchedFiles(context), files, 'stay'))}${andRemoveContainer}\n}`
  const programArguments = [
    switchPaths(context).state,
    spec.unit,
    spec.rpc.host,
    spec.rpc.port,
    blockWithinMs(context) / 1_000,
    marksPath(spec),
    lockDir(spec),
    clientBootSeconds,
  ]
  return [
    `set -- ${quoteAll(programArguments.map(String))}`,
    installFunction('new'),
    installFunction('old'),
    `restore_files() {\n${restoreCommandLine({})}\n}`,
    `restart_client() {\n${fitMemtableText(context)}\n${client === null ? ':' : `end_node ${quoteAll(restartClientWords(client))}`}\n}`,
    `fit_client() {\n${fitClientText(context)}\n}`,
    `${shellProgram('switch-version.sh').text}\n`,
  ].join('\n')
}

/** The unit does nothing before `beginSwitch`. */
export async function installSwitch(context: UpgradeContext): Promise<void> {
  const { source } = context
  const { unit, unitFile, program, state } = switchPaths(context)
  const unitText = [
    `# Written by evha. Restores the old version of ${source.spec.unit} if the new one makes no block.`,
    '[Unit]',
    `Description=evha upgrades ${source.spec.unit}`,
    `After=${source.spec.unit}`,
    `ConditionPathExists=${state}`,
    'StartLimitIntervalSec=0',
    '[Service]',
    `ExecStart=/bin/bash ${execQuote(program)}`,
    'Restart=on-failure',
    'RestartSec=2',
    '[Install]',
    'WantedBy=multi-user.target\n',
  ].join('\n')
  await installInOrder(context, source, [
    { path: program, text: switchProgram(context), mode: 0o600, owner: '' },
    { path: unitFile, text: unitText, mode: 0o644, owner: '' },
  ])
  const enable = script('systemctl daemon-reload\nsystemctl enable "$1"\nsync -f "$2"', unit, unitFile)
  await runOk(context, source, changes(`enable ${unit}`, enable, { timeoutMs: 120_000 }))
}

/** Safe to repeat: a switch that has begun continues. */
export function beginSwitch(context: UpgradeContext, height: number): Command {
  const { unit, state } = switchPaths(context)
  return changes(
    `restart ${context.source.spec.unit}`,
    script(
      '. atomic-write.sh\n[ -e "$2" ] || write_atomic "$2" "switching $3 0"\nsync "${2%/*}"\nsystemctl start "$1"',
      unit,
      state,
      String(height),
    ),
  )
}

export async function readSwitchState(context: UpgradeContext): Promise<SwitchState> {
  const read = script(
    'if [ -e "$1" ]; then cat "$1"; else echo untouched 0 0; fi',
    switchPaths(context).state,
  )
  const said = await runOk(
    context,
    context.source,
    reads('read how far the switch is', read, { often: true }),
  )
  const seen = parseSwitchState(context.dryRun ? 'untouched 0 0' : said)
  if (seen !== null) return seen
  const { name } = context.source.spec
  const { state } = switchPaths(context)
  throw stuck(
    `${name}: ${state} is damaged, so evha does not know which version runs`,
    advice`to restore the old version, on ${name}: \`echo returning ${fact(context, 'check').head.height} 0 > ${state}\`; ${thenResume}`,
  )
}

/** null for a text that switch-version.sh has not written. */
export function parseSwitchState(text: string): SwitchState | null {
  const [, word, before, after, tried = ''] = /^(\w+) (\d+) (\d+) ?(\S*)$/.exec(text) ?? []
  const stage = ([...stages, 'untouched'] as const).find((one) => one === word)
  return stage === undefined ? null : { stage, before: Number(before), after: Number(after), tried }
}

export function removeSwitch(context: UpgradeContext): Command {
  const { unit, unitFile, program } = switchPaths(context)
  return changes(
    `remove ${unit}`,
    script(
      `. unit-control.sh
if [ -e "$2" ]; then end_unit "$1"; systemctl disable "$1"; fi
rm -f -- "$2" "$3" "$4"
systemctl daemon-reload`,
      unit,
      unitFile,
      program,
      marksPath(context.source.spec),
    ),
  )
}
