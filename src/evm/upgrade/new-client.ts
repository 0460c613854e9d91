// Installs the new files of an execution client beside the present ones: program, chain spec, and what starts it.

import { posix } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { type Advice, advice, cited } from '../../base/advice.ts'
import { changes, reads } from '../../base/command.ts'
import { EvhaError } from '../../base/errors.ts'
import { Secret } from '../../base/secret.ts'
import { flattened, type Settings } from '../../evnode/client-rules.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { objectOr } from '../../evnode/json.ts'
import { withClientFlags, withService } from '../../evnode/unit/edit-flags.ts'
import { type ImageOnHost, type PinnedImage, pinImageOn, shareImage } from '../../host/container/image.ts'
import { readSecretFile } from '../../host/files/files.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { restartUnit } from '../../host/systemd/systemd.ts'
import { runCommand, runExact, runOk, whyIn } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../step-kit/step.ts'
import { clientUnit, commandFile, pathOnHost } from '../client-service.ts'
import { writtenSpec } from '../compare-clients.ts'
import { stopSeconds } from '../install/client-unit.ts'
import { type InContainer, type RunningClient, runningClient } from '../install/running-client.ts'

export interface ClientChange {
  readonly binary?: Buffer | undefined
  readonly spec?: Buffer | undefined
  readonly image?: string | undefined
  readonly flags: readonly string[]
}

/** Plain JSON, because it goes into the journal. */
export interface NewClient {
  /** '' for a service of Compose. */
  readonly unit: string
  /** Absent for a program of the host, and in older journals. */
  readonly container?: string
  /** The command that restarts it with its files. */
  readonly restart: readonly string[]
  /** Each has its new version beside it. */
  readonly files: readonly string[]
  /** Absent without one, and in older journals. */
  readonly newImage?: PinnedImage
  /** The `config` of its present chain spec, if that changes. */
  readonly rules?: Settings
  /** What a new program prints for `--version`; absent without one, and in older journals. */
  readonly version?: string
}

interface TextFile {
  readonly path: string
  readonly text: string
}

const refusal = ({ spec }: Host, what: string, cure: Advice) =>
  new EvhaError({
    kind: 'blocked',
    message: `${spec.name}: ${what}`,
    changedAnything: 'no',
    retryable: false,
    hint: advice`no client was restarted; ${cited('abort')} ends this restart. Then ${cure}`,
  })

export async function installNewClient(
  context: StepContext,
  host: Host,
  client: ExecutionClient,
  change: ClientChange,
  found: ImageOnHost | undefined,
): Promise<NewClient> {
  const running = await runningClient(context, host, client)
  if (running === null)
    throw refusal(host, 'evha finds no process of ev-reth there', 'upgrade that client yourself')
  const { runs } = running
  const unit = await clientUnit(context, host, running)
  const compose = unit === '' && runs.kind === 'container' && runs.compose('service') !== '' ? runs : null
  if (unit === '' && compose === null)
    throw refusal(
      host,
      'evha does not see what starts its execution client',
      'name its unit in the runbook: nodes[].execution.unit',
    )
  const { binary, image } =
    runs.kind === 'host' ? { ...change, image: undefined } : { ...change, binary: undefined }
  if ((binary ?? image) === undefined && (change.binary ?? change.image) !== undefined)
    throw refusal(
      host,
      `its execution client ${runs.kind === 'host' ? 'has no container' : 'runs in a container'}`,
      'give --client-binary for programs of a host, and --client-image for containers',
    )
  const newImage = image === undefined ? await pinIfTagMoved(context, host, running) : found
  const edit = { ...change, image: newImage?.image ?? image }
  const written = compose === null ? await commandFile(context, host, unit) : null
  const started =
    compose === null ? editedUnit(running, written, edit) : await editedCompose(context, host, compose, edit)
  if (started === null)
    throw refusal(
      host,
      'the command line of its execution client comes from a script or a variable',
      'change it there, and restart the clients with --client-spec and their present file',
    )
  const program = programOf(running, written)
  const { spec, ...rules } = await newSpec(context, host, running, change.spec)
  const files = [
    ...started.map(({ path, text }) => ({ path, text: new Secret(text) })),
    ...spec,
    ...(binary === undefined ? [] : [{ path: program, text: binary }]),
  ]
  if (newImage !== undefined) await shareImage(context, host, newImage)
  await installBeside(context, host, files, program)
  const version =
    binary !== undefined
      ? await tryProgram(context, host, running, `${program}.evha-new`)
      : image && (await versionInImage(context, host, running, edit.image ?? image))
  return {
    ...(version ? { version: version.slice(0, 200) } : {}),
    unit,
    ...(runs.kind === 'host' ? {} : { container: runs.name }),
    restart: compose === null ? restartUnit(unit).argv : composeUp(compose),
    files: files.map(({ path }) => path),
    ...(newImage === undefined ? {} : { newImage: { image: newImage.image, content: newImage.content } }),
    ...rules,
  }
}

/** A restart makes the container again, from its name. If that names another image by now, the present one is pinned. */
async function pinIfTagMoved(
  context: CommonContext,
  host: Host,
  { runs }: RunningClient,
): Promise<ImageOnHost | undefined> {
  if (runs.kind === 'host') return undefined
  const look = reads('look for the image', ['docker', 'image', 'inspect', '--format', '{{.Id}}', runs.image])
  if ((await runCommand(context, host, look)).stdout.trim() === runs.imageId) return undefined
  return { ...(await pinImageOn(context, host, runs.imageId, runs.image)), on: host.spec.name }
}

/** The swap gives each file the mode of the present one. An old version from an earlier restart must not come back. */
async function installBeside(
  context: CommonContext,
  host: Host,
  files: readonly { path: string; text: Buffer | Secret }[],
  program: string,
): Promise<void> {
  if (files.length === 0) return
  await runOk(
    context,
    host,
    changes('remove what an earlier restart kept', [
      'rm',
      '-f',
      '--',
      ...files.map(({ path }) => `${path}.evha-old`),
    ]),
  )
  await installInOrder(
    context,
    host,
    files.map(({ path, text }) => ({
      path: `${path}.evha-new`,
      text,
      mode: path === program ? 0o755 : 0o700,
      owner: '',
    })),
  )
}

/** Returns its version. It runs as the client's user, who may own the directory, and could put another file there. */
async function tryProgram(
  context: CommonContext,
  host: Host,
  { runs }: RunningClient,
  path: string,
): Promise<string> {
  if (context.dryRun || runs.kind !== 'host') return ''
  const { exitCode, stdout, stderr } = await runCommand(
    context,
    host,
    reads('try the new client', ['runuser', '-u', runs.user, '--', path, '--version']),
  )
  if (exitCode !== 0)
    throw refusal(host, `the new client does not run there: ${whyIn(stderr)}`, 'give a build for that host')
  return stdout
}

/** '' for an image that has its program in another place than the present one. */
async function versionInImage(
  context: CommonContext,
  host: Host,
  { program }: RunningClient,
  image: string,
): Promise<string> {
  if (context.dryRun) return ''
  const run = ['--rm', '--network', 'none', '--entrypoint', program, image, '--version']
  const ask = reads("ask the new client's version", ['docker', 'run', ...run], { timeoutMs: 120_000 })
  return (await runCommand(context, host, ask)).stdout
}

/** The unit may name a link to the program, or a shell. */
const programOf = ({ program }: RunningClient, unit: TextFile | null) =>
  /^\s*ExecStart=(\/[\w./-]+)(?:\s|\\\n)+node\s/m.exec(unit?.text ?? '')?.[1] ?? program

async function newSpec(
  context: CommonContext,
  host: Host,
  running: RunningClient,
  content: Buffer | undefined,
) {
  if (content === undefined) return { spec: [] }
  const [path, present] = [
    pathOnHost(running, running.genesisFile),
    await writtenSpec(context, host, running),
  ]
  if (path === '' || present === null)
    throw refusal(
      host,
      'its execution client does not read its chain spec from a file on the host',
      'let --chain name such a file',
    )
  const next = objectOr(content.toString('utf8')) ?? {}
  const other = Object.keys({ ...present, ...next }).find(
    (key) => key !== 'config' && !isDeepStrictEqual(present[key], next[key]),
  )
  if (other !== undefined)
    throw refusal(
      host,
      `the new chain spec differs from ${path} in ${JSON.stringify(other)}, so it has another genesis block`,
      'change only its `config`',
    )
  return { spec: [{ path, text: content }], rules: flattened(present['config']) ?? {} }
}

/** null when the unit's text lacks what is to change. */
function editedUnit(
  { runs }: RunningClient,
  unit: TextFile | null,
  { flags, image }: ClientChange,
): TextFile[] | null {
  if (flags.length === 0 && image === undefined) return []
  if (unit === null) return null
  const text = withClientFlags(unit.text, flags)
  if (image === undefined || runs.kind === 'host') return [{ ...unit, text }]
  const words = text.split(/(\s+)/)
  return words.includes(runs.image)
    ? [{ ...unit, text: words.map((word) => (word === runs.image ? image : word)).join('') }]
    : null
}

const composeFiles = ({ compose }: InContainer) =>
  compose('project.config_files')
    .split(',')
    .map((path) => posix.resolve(compose('project.working_dir'), path))

function composeUp(runs: InContainer): string[] {
  const { compose } = runs
  const variables = compose('project.environment_file')
    .split(',')
    .flatMap((path) => (path === '' ? [] : ['--env-file', path]))
  return [
    ...(compose('version').startsWith('1.') ? ['docker-compose'] : ['docker', 'compose']),
    ...['-p', compose('project'), '--project-directory', compose('project.working_dir'), ...variables],
    ...composeFiles(runs).flatMap((path) => ['-f', path]),
    ...['up', '-d', '--no-deps', '--force-recreate'],
    // A `pull_policy` of the operator would change the image.
    ...(compose('version').localeCompare('2.15', 'en', { numeric: true }) < 0 ? [] : ['--pull=never']),
    ...['-t', String(stopSeconds), compose('service')],
  ]
}

async function editedCompose(
  context: CommonContext,
  host: Host,
  runs: InContainer,
  change: ClientChange,
): Promise<TextFile[] | null> {
  if (change.flags.length === 0 && change.image === undefined) return []
  const edited = await Promise.all(
    composeFiles(runs).map(async (path) => {
      const text = withService(
        await runExact(context, host, readSecretFile(path)),
        runs.compose('service'),
        // Compose v1 before 1.28 refuses the key.
        { ...change, pullsNever: !runs.compose('version').startsWith('1.') },
      )
      return text === null ? [] : { path, text }
    }),
  )
  return edited.flat().length === 0 ? null : edited.flat()
}
