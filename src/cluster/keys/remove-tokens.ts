// A host that has left keeps no token and no environment file that evha put there. Its unit and evnode.yaml stay without
// their tokens, because a later recovery or migration begins with them.

import { changes, reads, script, sh } from '../../base/command.ts'
import { Secret } from '../../base/secret.ts'
import { ownRoute } from '../../chain/da/route.ts'
import { homeFiles } from '../../evnode/home.ts'
import { environmentFiles } from '../../evnode/unit/environment.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import { containerFiles, memberContainer } from '../../host/container/launcher.ts'
import { beforeDir, givenBack } from '../../host/files/before.ts'
import { digests, readDigests } from '../../host/files/files.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { leftBehindWords } from '../../host/files/left-behind.ts'
import { type NodeFiles, readNodeFiles } from '../../host/systemd/started-node.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath, unitPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { orNull, runExact, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { sharersOf } from '../member/version/shared-files.ts'
import { copiedDir, removeFiles } from './marks.ts'
import { hasSecret, type KnownSecrets, removedMark, secretsOfNode, withoutKnown } from './secret-values.ts'

/** The two hosts, and the files of the one whose node goes on. */
export interface Parting {
  readonly leaver: Host
  readonly keeper: Host
  readonly keepers: NodeFiles
}

/**
 * Returns sentences about what has changed and what stays. Only a secret that the keeper has too goes, so none is the last
 * copy. `handled` are evha's copies that have their own rule. Safe to repeat.
 */
export async function removeTokens(
  context: CommonContext,
  parting: Parting,
  handled: readonly string[],
): Promise<string[]> {
  const { leaver, keeper, keepers } = parting
  const { spec } = leaver
  const copies = await copiesOn(context, leaver)
  const { spare, shared, unequal } = await sortCopies(
    context,
    parting,
    copies.filter((path) => !handled.includes(path)),
  )
  const written = await lines(context, leaver, listWritten(spec, 'all', environmentOf(keepers)))
  const known = await knownSecrets(context, parting)
  const edited = unequal.filter((path) => environmentOf(keepers).includes(path))
  const files = await rewritten(context, leaver, [...written, ...edited], (text) =>
    requiring(spare, withoutKnown(text, known)),
  )
  const changed = files.filter(({ isChanged }) => isChanged).map(({ path }) => path)
  const staying = files.filter(({ text }) => hasSecret(text)).map(({ path }) => path)
  if (changed.length > 0) {
    const stamps = await lines(context, leaver, listFreshStamps(spec))
    await writeChanged(context, leaver, files)
    await runOk(context, leaver, renewStamps(stamps))
    await runOk(context, leaver, reloadUnits())
  }
  if (spare.length > 0)
    await runOk(context, leaver, removeFiles([...spare, ...spare.map((path) => copiedDir(spec) + path)]))
  if (written.includes(composeOf(spec))) await runOk(context, leaver, removeMemberContainer(spec))
  const needed = [
    ...changed.filter((path) => [unitPath(spec), configPath(spec), composeOf(spec)].includes(path)),
    ...spare,
  ]
  return [
    ...sentence(
      spec,
      needed,
      `removed, or with \`${removedMark}\` for each token. A later \`recover\` on this host needs them from your backup`,
    ),
    ...sentence(
      spec,
      [...unequal, ...staying],
      `may hold a secret that ${keeper.spec.name} lacks; delete what you do not need`,
    ),
    ...sentence(spec, shared, 'kept, because another node reads it'),
  ]
}

/** An abort removes the member's files, but the edits that evha has set aside stay. They lose the tokens that `keeper` has. */
export async function removeTokensFromEdits(
  context: CommonContext,
  leaver: Host,
  keeper: Host,
): Promise<void> {
  const { spec } = leaver
  const copies = await copiesOn(context, leaver)
  const aside = await lines(context, leaver, listWritten(spec, 'aside', copies))
  if (aside.length === 0) return
  // An abort must also end while the keeper's files are broken.
  const known = await orNull(context, async () =>
    knownSecrets(context, { leaver, keeper, keepers: await readNodeFiles(context, keeper) }),
  )
  if (known === null)
    context.tell(`${spec.name}: ${aside.join(', ')} may hold secrets; delete what you do not need`)
  else
    await writeChanged(
      context,
      leaver,
      await rewritten(context, leaver, aside, (text) => withoutKnown(text, known)),
    )
}

/** One sentence about these files of a host, or none. */
export const sentence = ({ name }: NodeSpec, paths: readonly string[], what: string): string[] =>
  paths.length === 0 ? [] : [`${name}: ${[...new Set(paths)].join(', ')}: ${what}`]

const composeOf = (spec: NodeSpec) => containerFiles(containerDir(spec)).compose
const environmentOf = ({ unit }: NodeFiles) => environmentFiles(unit).map(({ path }) => path)

const lines = async (...run: Parameters<typeof runOk>) => [
  ...new Set((await runOk(...run)).split('\n').filter(Boolean)),
]

/** '' for a missing file. */
const textOf = (context: CommonContext, host: Host, path: string) =>
  runExact(
    context,
    host,
    reads(
      `read ${path}`,
      script('. no-links.sh\n[ -f "$1" ] || exit 0\nopen_file "$1"\ncat "$opened"', path),
      { sensitive: true },
    ),
  )

async function knownSecrets(
  context: CommonContext,
  { leaver, keeper, keepers }: Parting,
): Promise<KnownSecrets> {
  const paths = [
    ...keepers.dropIns,
    ...environmentOf(keepers),
    ...(holdsContainer(keepers.unit) ? [composeOf(keeper.spec)] : []),
  ]
  const texts = await Promise.all(paths.map((path) => textOf(context, keeper, path)))
  // The token of a member's own DA node stays in the operator's file, from which evha took it.
  const own = (await orNull(context, () => ownRoute(context, leaver)))?.daAuthToken
  const tokens = own === undefined ? [] : [own.reveal().toString('utf8')]
  return secretsOfNode(keepers, keeper.spec.settings, { texts: [keepers.unitText, ...texts], tokens })
}

/** An environment file is spare if the keeper's has each of its lines; any other file, if the keeper's is equal. */
async function sortCopies(
  context: CommonContext,
  { leaver, keeper, keepers }: Parting,
  copies: readonly string[],
) {
  const sorted = { spare: [] as string[], shared: [] as string[], unequal: [] as string[] }
  for (const path of copies) {
    const onBoth = <T>(read: (host: Host) => Promise<T>) => Promise.all([read(leaver), read(keeper)])
    const [left, kept] = await onBoth(async (host) =>
      environmentOf(keepers).includes(path)
        ? (await textOf(context, host, path)).split('\n')
        : [...readDigests(await runOk(context, host, { ...digests([path]), sensitive: true })).values()],
    )
    const sharers = await Promise.all([path, `-${path}`].map((word) => sharersOf(context, leaver, word)))
    if (sharers.some(Boolean)) sorted.shared.push(path)
    else sorted[left.every((line) => line === '' || kept.includes(line)) ? 'spare' : 'unequal'].push(path)
  }
  return sorted
}

/** Without an optional file that evha has removed, a later start would run with other settings, and nobody would notice. */
const requiring = (removed: readonly string[], text: string) =>
  text.replace(/^(\s*EnvironmentFile=)-(.*)$/gm, (line, key: string, path: string) =>
    removed.includes(path.trim()) ? key + path : line,
  )

interface Rewritten {
  readonly path: string
  readonly text: string
  readonly isChanged: boolean
}

async function rewritten(
  context: CommonContext,
  host: Host,
  paths: readonly string[],
  change: (text: string) => string,
): Promise<Rewritten[]> {
  const files: Rewritten[] = []
  for (const path of paths) {
    const before = await textOf(context, host, path)
    const text = change(before)
    files.push({ path, text, isChanged: text !== before })
  }
  return files
}

/** Each file keeps its owner and mode. */
async function writeChanged(context: CommonContext, host: Host, files: readonly Rewritten[]): Promise<void> {
  for (const { path, text } of files.filter(({ isChanged }) => isChanged)) {
    const rights = reads(`see mode and owner of ${path}`, ['stat', '-c', '%a %u:%g', '--', path])
    const [mode = '', owner = ''] = (await runOk(context, host, rights)).split(' ')
    await installInOrder(context, host, [
      { path, text: new Secret(text), mode: Number.parseInt(mode, 8), owner },
    ])
  }
}

async function copiesOn(context: CommonContext, host: Host): Promise<string[]> {
  const marks = copiedDir(host.spec)
  const list = reads(
    'list the files that evha has brought',
    script('[ ! -d "$1" ] || find "$1" -type f', marks),
  )
  return (await lines(context, host, list)).map((mark) => mark.slice(marks.length))
}

const listWritten = (spec: NodeSpec, which: 'all' | 'aside', more: readonly string[]) =>
  reads(
    'list the files of evha that may hold tokens',
    sh(
      'list-written.sh',
      {
        which,
        evha: spec.paths.evha,
        unit: unitPath(spec),
        config: configPath(spec),
        compose: composeOf(spec),
        launcher: spec.binary,
        before: beforeDir(spec),
        restored: givenBack(spec),
      },
      ...more,
    ),
  )

/** A later migration takes a file that is newer than these stamps for the operator's. Prints those that no file has passed yet. */
const listFreshStamps = (spec: NodeSpec) =>
  reads(
    'see whether the files are as evha left them',
    script(
      `newer() { for path in "$@"; do [ ! -e "$path" ] || find -L "$path" -newercm "$stamp" -print -quit; done; }
stamp=$1
if [ -e "$stamp" ] && [ -z "$(newer "$3" "$4" "$5")" ]; then echo "$stamp/retired"; fi
stamp=$2
if [ -e "$stamp" ] && [ -z "$(newer "$3" "$4")" ]; then echo "$stamp"; fi`,
      ...[
        leftBehindWords(spec)[1],
        givenBack(spec),
        unitPath(spec),
        configPath(spec),
        homeFiles(spec.home).data,
      ],
    ),
  )

const renewStamps = (stamps: readonly string[]) =>
  changes(
    'note that these changes are those of evha',
    script('for stamp in "$@"; do rm -f "$stamp"; : > "$stamp"; done', ...stamps),
  )

/** Docker keeps a container's flags and variables on the disk. The next start of the unit makes it again. */
const removeMemberContainer = (spec: NodeSpec) =>
  changes(
    'remove the container of the member, with its flags and variables',
    script(
      `if docker inspect "$1" > /dev/null 2>&1; then docker rm --force "$1" > /dev/null; fi
rm -f -- "$2/docker-compose.override.yml" "$2/made"`,
      memberContainer(containerDir(spec)),
      containerDir(spec),
    ),
    { timeoutMs: 60_000 },
  )
