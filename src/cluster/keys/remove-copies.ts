// A host that has left the cluster needs neither the chain's key nor any other of its secrets.

import { reads, script } from '../../base/command.ts'
import { rethrowIfStopped } from '../../base/errors.ts'
import { signerFile } from '../../evnode/config/effective.ts'
import { fileNames } from '../../evnode/home.ts'
import { nodeCommand, passphraseFileIn } from '../../evnode/unit/unit.ts'
import { asideSuffix } from '../../host/fence/key-aside.ts'
import { digests, readDigests, remove } from '../../host/files/files.ts'
import { guardFiles } from '../../host/guard/member-guard.ts'
import { passphraseFileOf } from '../../host/service-user.ts'
import {
  absent,
  copyDirs,
  digestIn,
  editedIn,
  listStartFiles,
  versionIn,
} from '../../host/start-files/start-files.ts'
import { type NodeFiles, readNodeFiles } from '../../host/systemd/started-node.ts'
import { signerPath } from '../../host/systemd/unit-files.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { carriedBy, filesAt } from '../member/carried-files.ts'
import { sharersOf } from '../member/version/shared-files.ts'
import { copiedDir, keyMark, removeFiles, sentMark } from './marks.ts'
import { type Parting, removeTokens, sentence } from './remove-tokens.ts'

/** What the run's first inspection has found out about the signer. */
export interface Signing {
  readonly passphraseFile: string
  readonly kms?: string
}

/** The row of a gate after which only the sequencer has the key; none with a KMS. */
export const lastCopyRows = ({ kms }: Pick<Signing, 'kms'>): (readonly [string, string])[] =>
  kms === undefined ? [['the key', 'only the sequencer keeps it, so a later `recover` needs a backup']] : []

/** The same as `removeKeyCopies` for several hosts. A failure is a warning among the sentences, because the chain runs again. */
export async function removeKeyCopiesOn(
  context: CommonContext,
  leavers: readonly Host[],
  keeper: Host,
  signing: Signing,
): Promise<string[]> {
  const left = leavers.map((host) =>
    removeKeyCopies(context, host, keeper, signing).catch((thrown: unknown) => {
      rethrowIfStopped(thrown, context.signal)
      const warning = `${host.spec.name} may still have ${secretsOf(host, signing)}. evha could not remove that: ${thrown.message}`
      context.tell(warning)
      return [warning]
    }),
  )
  return (await Promise.all(left)).flat()
}

/** What the operator must delete or revoke on a host where evha could not. */
export function secretsOf({ spec }: Pick<Host, 'spec'>, { passphraseFile, kms }: Signing): string {
  if (kms !== undefined) return 'access to the KMS'
  const passphrase = passphraseFileOf(spec, passphraseFile)
  return `the chain's key ${signerPath(spec)}${passphrase === '' ? '' : ` and its passphrase ${passphrase}`}`
}

/**
 * Removes the copies of key, passphrase and tokens that evha has made on `leaver`, and returns sentences about the secrets that stay.
 * The node of `keeper` signs for the chain. Safe to repeat. Call it before the run forgets the files that have passed their trial.
 */
export async function removeKeyCopies(
  context: CommonContext,
  leaver: Host,
  keeper: Host,
  signing: Signing,
): Promise<string[]> {
  const { spec } = leaver
  const { dir, secrets } = copyDirs(spec)
  const startFiles = [dir, secrets, `${guardFiles(spec).volatile}/good`]
  await runOk(context, leaver, remove('remove the copies of its start files', startFiles))
  const parting = { leaver, keeper, keepers: await readNodeFiles(context, keeper) }
  const unequal = await removeCarried(context, leaver, keeper, parting.keepers)
  const passphrase = passphraseFileOf(spec, signing.passphraseFile)
  return [
    ...sentence(
      spec,
      unequal,
      `kept, because ${keeper.spec.name} has no equal file. Delete these once that node has started without them`,
    ),
    ...(signing.kms === undefined
      ? await removeKey(context, parting, passphrase)
      : [`${spec.name}: revoke its access to the KMS`]),
    ...(await removeTokens(context, parting, [passphrase, ...unequal])),
  ]
}

async function removeKey(
  context: CommonContext,
  { leaver, keeper, keepers }: Parting,
  passphrase: string,
): Promise<string[]> {
  const { spec } = leaver
  const { made, own, marks } = await findCopies(context, leaver, passphrase)
  const stay = sentence(spec, own, 'key or passphrase that evha leaves to you; delete what you do not need')
  // A dry run has started no node that would show that its key opens.
  if (made.length > 0 && !context.dryRun && !(await keyOpens(context, keeper, keepers, leaver, passphrase))) {
    const why = `kept, because key or passphrase of ${keeper.spec.name} have changed since their trial. Delete these once that node has started with them`
    return [...sentence(spec, made, why), ...stay]
  }
  if (made.length > 0) await runOk(context, leaver, removeFiles(made))
  if (marks.length > 0) await runOk(context, leaver, remove('forget the copies of the key', marks))
  return stay
}

/**
 * Removes evha's copies of the files that settings name, such as the keyring of `da.tx_signer`, and returns those that stay.
 * A copy goes only if the keeper's file is equal: a trial opens one key of a keyring, and says nothing about the others.
 */
async function removeCarried(
  context: CommonContext,
  leaver: Host,
  keeper: Host,
  keepers: NodeFiles,
): Promise<string[]> {
  const marks = copiedDir(leaver.spec)
  const digestsOn = async (host: Host, paths: readonly string[]) =>
    readDigests(await runOk(context, host, { ...digests(paths), sensitive: true }))
  const unequal: string[] = []
  for (const { pathOn } of carriedBy(keepers, keeper.spec)) {
    const place = pathOn(leaver.spec)
    const made = (await filesAt(context, leaver, marks + place)).map((mark) => mark.slice(marks.length))
    if (made.length === 0) continue
    const onKeeper = (copy: string) => pathOn(keeper.spec) + copy.slice(place.length)
    const [left, kept] = await Promise.all([digestsOn(leaver, made), digestsOn(keeper, made.map(onKeeper))])
    const spare = made.filter((copy) => !left.has(copy) || left.get(copy) === kept.get(onKeeper(copy)))
    if (spare.length > 0)
      await runOk(context, leaver, removeFiles([...spare, ...spare.map((copy) => marks + copy)]))
    unequal.push(...made.filter((copy) => !spare.includes(copy)))
  }
  return unequal
}

/** Without a trial that has passed with the keeper's files, it is enough that the leaver's files are no better. */
async function keyOpens(
  context: CommonContext,
  keeper: Host,
  files: NodeFiles,
  leaver: Host,
  leaversPassphrase: string,
): Promise<boolean> {
  const kept = [signerFile(files), passphraseFileIn(nodeCommand(files.unit))].filter(Boolean)
  const listing = await listStartFiles(context, keeper, kept)
  if (kept.some((path) => versionIn(listing, path) === absent)) return false
  if (listing.gate !== '' && !editedIn(listing).some((path) => kept.includes(path))) return true
  const copies = [signerPath(leaver.spec), leaversPassphrase].filter(Boolean)
  const theirs = await listStartFiles(context, leaver, copies)
  return copies.every(
    (path, k) =>
      versionIn(theirs, path) === absent ||
      digestIn(versionIn(theirs, path)) === digestIn(versionIn(listing, kept[k] ?? '')),
  )
}

interface Copies {
  /** The files that evha has written. */
  readonly made: readonly string[]
  readonly own: readonly string[]
  /** The marks of `made`. */
  readonly marks: readonly string[]
}

/** Whoever has brought the file, evha has written these versions beside it. */
const writtenByEvha = /^\.evha-(new|old)(\.part)?$/
/** The file itself, also under the names that the fence and a repair give it. */
const isRenamed = (suffix: string) => ['', asideSuffix].includes(suffix) || /^\.damaged-[\w.-]+$/.test(suffix)

async function findCopies(context: CommonContext, host: Host, passphrase: string): Promise<Copies> {
  const { spec } = host
  // A former sequencer may have read its key from another place.
  const live = await orNull(context, async () => signerFile(await readNodeFiles(context, host)))
  // A node of another chain may have come to use the same passphrase file.
  const isShared = passphrase !== '' && (await sharersOf(context, host, passphrase)) !== ''
  const marksOf = new Map([
    [live ?? signerPath(spec), []],
    [signerPath(spec), [keyMark(spec), sentMark(spec, fileNames.signer)]],
    [passphrase, isShared ? [] : [`${copiedDir(spec)}${passphrase}`]],
  ])
  marksOf.delete('')
  const all = [...marksOf].flatMap(([path, marks]) => [path, ...marks])
  const present = (await runOk(context, host, listVersions(all))).split('\n')
  const files = [...marksOf].flatMap(([path, marks]) => {
    const isMarked = marks.some((mark) => present.includes(mark))
    return present
      .filter((file) => file === path || file.startsWith(`${path}.`))
      .map((file) => {
        const suffix = file.slice(path.length)
        return { file, isMade: writtenByEvha.test(suffix) || (isMarked && isRenamed(suffix)) }
      })
  })
  return {
    made: files.flatMap(({ file, isMade }) => (isMade ? file : [])),
    own: files.flatMap(({ file, isMade }) => (isMade ? [] : file)),
    marks: [...marksOf.values()].flat().filter((mark) => present.includes(mark)),
  }
}

const listVersions = (paths: readonly string[]) =>
  reads(
    'look for copies of key and passphrase',
    script(
      `for path in "$@"; do
  for file in "$path" "$path".*; do if [ -f "$file" ]; then printf '%s\\n' "$file"; fi; done
done`,
      ...paths,
    ),
  )
