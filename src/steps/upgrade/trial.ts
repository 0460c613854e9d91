// No node starts on the copy of the store, and its home has no key: a second signature at one height would be a fork.
import { advice, cited, thenResume } from '../../base/advice.ts'
import { type Command, changes, reads, script } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { whyNot, withStoreSettings } from '../../chain/offline-height.ts'
import { pointless } from '../../cluster/found.ts'
import { type Build, tryStop, waitsUnseenInWords } from '../../cluster/member/trial/stop.ts'
import { endTrials, scratchOf } from '../../cluster/member/trial/trial.ts'
import { again } from '../../cluster/member/version/install-binary.ts'
import { newBinary } from '../../cluster/member/version/swap.ts'
import { databaseVariables } from '../../evnode/config/database.ts'
import { homeFiles } from '../../evnode/home.ts'
import { offlineHeightArgv, readOfflineHeight } from '../../evnode/store/store.ts'
import { nodeCommand } from '../../evnode/unit/unit.ts'
import { cloneStoreArgv } from '../../host/copy/within-home.ts'
import { dataBytesOf } from '../../host/data-bytes.ts'
import { labelledLines } from '../../host/labelled-lines.ts'
import { dropSnapshot, emptiedIn, snapshotTree, takeSnapshot } from '../../host/listing/snapshot.ts'
import { asServiceUser } from '../../host/service-user.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { orNull, runCommand, runOk, stuck, whyIn } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import type { StopTrial } from '../../step-kit/window-figures.ts'
import { askedOf, hasNewNode, type UpgradeContext, type UpgradeFacts } from './facts.ts'

const copyMaxMs = 6 * 3_600_000
const openMaxMs = 600_000
/** The sequencer writes to the same disk meanwhile. */
const spareBytes = 512 * 2 ** 20

const stopInWords = 'run the node as the sequencer of a throwaway chain, and stop it as the restart will'
const nothingToTry = 'the node keeps its version, so its store needs no trial'

export const tryVersion: Step<'tryVersion', UpgradeFacts> = {
  name: 'tryVersion',
  plan: (context) =>
    !hasNewNode(context)
      ? [stopInWords, nothingToTry]
      : [
          stopInWords,
          "ask the new version whether it knows the unit's flags",
          'copy the store while the sequencer runs; the new version opens the copy, then the old one does',
        ],
  apply: async (context) => {
    await removeTrial(context)
    const stop = await tryStopOf(context, {
      binary: context.source.spec.binary,
      cure: advice`the chain keeps running. Type ${cited('abort')}, and use a newer evha`,
    })
    if (!hasNewNode(context)) {
      context.tell(nothingToTry)
      return { height: fact(context, 'check').head.height, openMs: 0, stop }
    }
    try {
      await tryFlags(context)
      await copyStore(context)
      const opened = await tryStore(context)
      await tryNewStop(context, stop)
      return { ...opened, stop }
    } finally {
      await orNull(context, () => removeTrial(context))
    }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.height === undefined
        ? notYet('evha did not see the end of the trial')
        : done({ ...measured, height: measured.height, openMs: measured.openMs ?? 0 }),
    ),
}

export async function removeTrial(context: UpgradeContext): Promise<void> {
  const { source } = context
  await runOk(context, source, dropSnapshot(source.spec))
  await runOk(context, source, { ...endTrials(source.spec), timeoutMs: openMaxMs })
}

function tryStopOf(context: UpgradeContext, build: Build): Promise<StopTrial> {
  const facts = { check: { ...fact(context, 'check'), passphraseFile: '' } }
  return tryStop({ ...context, facts, besideLive: true }, context.source, build)
}

/** The new binary must do what the present one has done. A launcher runs only the member's image, so a new image is not tried. */
async function tryNewStop(context: UpgradeContext, present: StopTrial): Promise<void> {
  const { name } = context.source.spec
  if (askedOf(context).binary === undefined || ('untried' in present && !context.dryRun)) return
  const cure = again('a build that works, of a release that this evha knows')
  const getsMarks = 'closesItself' in present && !present.closesItself
  const seen = await tryStopOf(context, { binary: newBinary(context.source.spec).next, cure, getsMarks })
  const isSlower = 'waitsUnseen' in seen && !('waitsUnseen' in present)
  const why = 'untried' in seen ? seen.untried : isSlower ? `it ${waitsUnseenInWords}` : ''
  if (why !== '' && !context.dryRun)
    throw pointless(
      `${name}: the new version fails where the present one works: ${why}; evha has stopped nothing`,
      cure,
    )
}

/** The words that run the new version's program. */
function newProgram(context: UpgradeContext): Command['argv'] {
  const { spec } = context.source
  const { image } = fact(context, 'installVersion')
  if (image === null) return asServiceUser(fact(context, 'check').user, [newBinary(spec).next])
  const volume = `--volume=${scratchOf(spec)}:${scratchOf(spec)}`
  const options = [volume, ...databaseVariables(image.program).map((name) => `--env=${name}`)]
  return [
    'docker',
    'run',
    '--rm',
    '--network=none',
    ...options,
    `--entrypoint=${image.program}`,
    image.pinned,
  ]
}

/** The node reads all flags before it prints its help. 0 is a value of every type, and the real values may be secrets. */
async function tryFlags(context: UpgradeContext): Promise<void> {
  const { source } = context
  const flags = nodeCommand((await readNodeFiles(context, source)).unit).flags.map(
    ({ name }) => `--${name}=0`,
  )
  const argv = [...newProgram(context), 'start', ...flags, '--help'] as const
  const { exitCode, stderr } = await runCommand(context, source, changes("try the unit's flags", argv))
  if (exitCode !== 0)
    throw blocked(
      `${source.spec.name}: the new version refuses the flags of ${source.spec.unit}: ${whyIn(stderr)}`,
      advice`${cited('abort')} if it is the wrong build. If the node no longer needs that flag, take it out of the unit, type \`systemctl daemon-reload\` there, ${thenResume}`,
    )
}

async function copyStore(context: UpgradeContext): Promise<void> {
  const { source } = context
  const { spec } = source
  const { user } = fact(context, 'check')
  const [live, copy] = [homeFiles(spec.home), homeFiles(scratchOf(spec))]
  await refuseFullDisk(context)
  await runOk(context, source, takeSnapshot(spec, user))
  const clone = cloneStoreArgv({
    home: spec.home,
    user,
    from: homeFiles(snapshotTree(spec).root).data,
    to: copy.data,
  })
  await runOk(context, source, changes('copy the store', clone, { timeoutMs: copyMaxMs }))
  if (!context.dryRun && (await runOk(context, source, emptiedIn(spec))) !== '')
    throw stuck(
      `${spec.name}: its database removed a table during the copy`,
      advice`${cited('resume')} copies again`,
    )
  if (user !== '')
    await runOk(
      context,
      source,
      changes(`give the copy to ${user}`, ['chown', '-R', '-h', user, scratchOf(spec)]),
    )
  const settings = script(
    'mkdir -m 700 "$1"\ncp -- "$2" "$3" "$1"',
    copy.configDir,
    live.config,
    live.genesis,
  )
  await runOk(context, source, changes('copy configuration and genesis', asServiceUser(user, settings)))
}

async function refuseFullDisk(context: UpgradeContext): Promise<void> {
  const { source } = context
  const { name, home } = source.spec
  const needed = (await dataBytesOf(context, source)) + spareBytes
  const room = await runOk(
    context,
    source,
    reads('measure the free space', script('. room.sh\nroom "$1"', home)),
  )
  const free = Number.parseInt(labelledLines(room)('free'), 10)
  if (free >= needed) return
  const said = Number.isNaN(free) ? 'df does not say how much is' : `${Math.floor(free / 1e6)} MB are`
  throw blocked(
    `${name}: the copy of the store needs ${Math.ceil(needed / 1e6)} MB in ${home}, and ${said} free`,
    advice`make room there, ${thenResume}`,
  )
}

async function tryStore(context: UpgradeContext): Promise<UpgradeFacts['tryVersion']> {
  const { source } = context
  const { name, binary } = source.spec
  const { head, user } = fact(context, 'check')
  const copy = { ...source.spec, home: scratchOf(source.spec) }
  const [, ...question] = offlineHeightArgv(copy)
  const open = async (which: string, file: string, program: Command['argv']) => {
    const argv = withStoreSettings({ ...copy, binary: file }, [...program, ...question])
    const command = changes(`${which} opens the copy`, argv, { timeoutMs: openMaxMs })
    const { stdout, stderr } = await runCommand(context, source, command)
    if (context.dryRun) return head.height
    const read = readOfflineHeight(`${stdout}\n${stderr}`)
    if (read.kind === 'height' && read.height >= head.height) return read.height
    const why =
      read.kind === 'height'
        ? `it finds block ${read.height}, and the chain is past ${head.height}`
        : whyNot(read)
    throw pointless(
      `${name}: ${which} cannot read a copy of the store: ${why}`,
      again("a build of this chain's application that keeps the store's format"),
    )
  }
  const newFile = fact(context, 'installVersion').image?.program ?? newBinary(source.spec).next
  const beganMs = context.now()
  const height = await open('the new version', newFile, newProgram(context))
  const openMs = context.now() - beganMs
  await open('the old version, after the new one,', binary, asServiceUser(user, [binary]))
  return { height, openMs }
}
