// A node's home that lies in no volume is deleted with its container. evha moves such a home into the project's folder.
import { posix } from 'node:path'
import { joined } from '../../base/advice.ts'
import { changes, reads, sh } from '../../base/command.ts'
import { blocked, EvhaError, rethrowUnless } from '../../base/errors.ts'
import { quote, quoteAll } from '../../base/quote.ts'
import {
  type Container,
  type InNoVolume,
  intoVolume,
  notYetUp,
  savedHome,
  secretsInNoVolume,
  WrongMounts,
} from '../../evnode/container.ts'
import { readGenesis } from '../../evnode/genesis.ts'
import { homeFiles } from '../../evnode/home.ts'
import { isNodeStart } from '../../evnode/unit/unit.ts'
import { isExtended, withVolume } from '../../evnode/with-volume.ts'
import { findContainers } from '../../host/container/inspect.ts'
import { everyLabelled, labelledLines } from '../../host/labelled-lines.ts'
import { type DetachedJob, startDetached, statusOfDetached } from '../../remote/detached.ts'
import { realClock } from '../../run/clock.ts'
import { defaults } from '../../runbook/defaults.ts'
import { heard, type NamedHost, undone, writeOn } from '../init/init-hosts.ts'
import { containersIn } from './containers.ts'

/** What the operator reads before the pause. */
export interface HomeSaving {
  readonly host: string
  readonly chain: string
  readonly container: string
  readonly home: string
  readonly bytes: number
  /** The home's new place on the host. */
  readonly copy: string
  /** The compose file that gets the volume. */
  readonly file: string
}

/** The exit code of save-home.sh after it has gone back. */
const wentBack = 3
const copyMsMax = 3_600_000
/** An entrypoint may wait a minute for its execution client. */
const startMsMax = 120_000

/**
 * Gives the home a volume, with one pause of the chain, after `consent` has returned. Throws EvhaError 'blocked' with the
 * steps by hand when Compose would change more than that. `foresee` gets the container as it will be, and throws what
 * would be refused after the pause.
 */
export async function saveHome(
  at: NamedHost,
  { container, home, advice: hint, message }: InNoVolume,
  consent: (shown: HomeSaving) => Promise<void>,
  foresee: (saved: Container) => Promise<void>,
): Promise<void> {
  const { name, project, service, folder } = container
  const copy = savedHome(container)
  const mounts = [...container.mounts, { source: copy, destination: home }]
  await foresee({ ...container, mounts }).catch((thrown: unknown) => {
    rethrowUnless(thrown, 'blocked')
    const first = thrown instanceof WrongMounts ? [notYetUp, intoVolume(container, home)] : [notYetUp]
    throw blocked(
      `${message}. evha has not saved it: ${thrown.message}`,
      joined([...first, thrown.advice], '; '),
    )
  })
  const inspect = sh('inspect-service.sh', {
    container: name,
    home,
    genesis: homeFiles(home).genesis,
    project,
    service,
    folder,
    copy,
  })
  const printed = await heard(
    at,
    reads(`inspect the service ${service}`, inspect, { sensitive: true, timeoutMs: 120_000 }),
  )
  const value = labelledLines(printed)
  const files = everyLabelled(printed)('text').map((line) => {
    const [encoded = '', ...path] = line.split(' ')
    return { text: decoded(encoded), file: posix.resolve(folder, path.join(' ')) }
  })
  const [edited] = files.flatMap(({ text: before, file }) => {
    const text = withVolume(before, service, `./${posix.basename(copy)}:${home}`)
    return text === null ? [] : [{ text, file }]
  })
  const refusal = (why: string) => blocked(`${message}. evha cannot save it, because ${why}`, hint)
  const obstacle = obstacleIn(value, container)
  if (obstacle !== null) throw refusal(obstacle)
  if (edited === undefined || files.some(({ text }) => isExtended(text, service)))
    throw refusal(`other services share the definition of ${service}`)

  const { file } = edited
  const chain = readGenesis(decoded(value('genesis'))).chainId
  await consent({
    host: at.name,
    chain,
    container: name,
    home,
    bytes: Number(value('kilobytes')) * 1024,
    copy,
    file,
  })
  await writeOn(at, { content: edited.text, mode: 0o600 }, `${file}.evha-new`)
  const secrets = secretsInNoVolume({ ...container, mounts })
  const argv = sh(
    'save-home.sh',
    {
      container: name,
      home,
      copy,
      project,
      service,
      folder,
      files: value('files'),
      file,
      program: value('compose'),
    },
    ...secrets,
  )
  const dir = `${defaults.paths.run}/save-home-${realClock.now()}`
  const down = (why: string) => notStarted(at, container, secrets, why)
  await awaitSaving(at, { dir, argv, says: `save ${home}` }, down)
  await awaitNode(at, container, down)
}

const decoded = (base64: string) => Buffer.from(base64, 'base64').toString('utf8')

function obstacleIn(value: (label: string) => string, container: Container): string | null {
  const { folder, image, imageId } = container
  if (value('free') === '') return `the project's folder ${folder} is gone`
  if (value('taken') !== '') return `${savedHome(container)} exists already`
  if (Number(value('free')) < 2 * Number(value('kilobytes')))
    return `the disk of ${folder} has too little room`
  if (value('tagged') !== imageId)
    return `${image} now points to a different image, which would upgrade the node; \`docker tag ${imageId} ${quote(image)}\` restores the tag`
  if (value('compose') === '')
    return 'the compose file or its variables differ from those with which the container was made'
  return null
}

/** The job runs on the host, so a lost workstation does not leave the chain down. */
async function awaitSaving(at: NamedHost, job: DetachedJob, down: (why: string) => EvhaError): Promise<void> {
  const deadlineMs = realClock.now() + copyMsMax
  let status = await startDetached(at.remote, job)
  while ((status.kind === 'running' || status.kind === 'unknown') && realClock.now() < deadlineMs) {
    await realClock.sleep(500)
    status = await statusOfDetached(at.remote, job.dir)
  }
  if (status.kind !== 'ended') throw down(`the job in ${job.dir} did not end`)
  await heard(at, changes('remove the files of the job', ['rm', '-rf', job.dir]))
  if (status.exitCode === 0) return
  const said = status.stderr.trim().split('\n').at(-1) ?? ''
  if (status.exitCode === wentBack) throw undone(`${at.name}: evha could not ${job.says}: ${said}`)
  throw down(said)
}

async function awaitNode(
  at: NamedHost,
  container: Container,
  down: (why: string) => EvhaError,
): Promise<void> {
  const isNode = ({ project, service, argv }: Container) =>
    project === container.project && service === container.service && isNodeStart(argv)
  for (
    const deadlineMs = realClock.now() + startMsMax;
    realClock.now() < deadlineMs;
    await realClock.sleep(500)
  )
    if (containersIn(await heard(at, findContainers())).some(isNode)) return
  throw down(`its node did not start within ${startMsMax / 1_000} s`)
}

function notStarted(at: NamedHost, container: Container, secrets: readonly string[], why: string): EvhaError {
  const [folder, service] = [quote(container.folder), quote(container.service)]
  const saved = `${savedHome(container)}.secrets`
  const putBack = secrets.map((path) =>
    quoteAll(['docker', 'cp', `${saved}${path}`, `${container.name}:${path}`]),
  )
  const withSecrets =
    secrets.length === 0
      ? ''
      : ` If ${saved} exists, it has the only copy of ${secrets.join(', ')}: \`${putBack.join(' && ')}\`.`
  return new EvhaError({
    kind: 'failed',
    message: `${at.name}: the service ${container.service} may be down: ${why}`,
    changedAnything: 'yes',
    retryable: true,
    hint: `keep ${savedHome(container)}, which has chain and key once Compose has made the new container. \`cd ${folder} && docker compose logs --tail 20 ${service}\` shows the cause. \`docker compose up --no-start --no-deps ${service}\` makes a missing container.${withSecrets} \`docker compose start ${service}\` starts it. Then type the same command again`,
  })
}
