import { advice, evha } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { type HostView, type SeenFromHost, seenFromHost } from '../../evnode/compose/seen-from-host.ts'
import { type NodeConfig, readConfig } from '../../evnode/config/config.ts'
import { configValues } from '../../evnode/config/text.ts'
import { withVariablesAsFlags } from '../../evnode/config/variables.ts'
import { type Container, homeIn, InNoVolume, type KeptSettings, mountOf } from '../../evnode/container.ts'
import { nodeRpc } from '../../evnode/rpc/rpc.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { flagOverrides, nodeCommand, parseUnit } from '../../evnode/unit/unit.ts'
import { composeFile, composeMode, dirOf } from '../../host/container/compose-file.ts'
import {
  type AttachedContainer,
  heldUnit,
  hold,
  letGo,
  makeMember,
  pidOf,
  pinImage,
  reachUnits,
  seeFree,
} from '../../host/container/hold.ts'
import { declaredIn, findContainers, inspectData } from '../../host/container/inspect.ts'
import { containerFiles, launcherText } from '../../host/container/launcher.ts'
import { readClaim } from '../../host/fence/claim.ts'
import { everyLabelled, labelledLines } from '../../host/labelled-lines.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { realClock } from '../../run/clock.ts'
import type { Described } from '../../run/json/fields.ts'
import type { attachedSchema } from '../../run/json/hold.ts'
import { defaults } from '../../runbook/defaults.ts'
import { heard, type Keys, type NamedHost, openNamed, pathsOn, undone, writeOn } from '../init/init-hosts.ts'
import { readAttached } from './attached.ts'
import { containersIn, sequencerAmong } from './containers.ts'
import { type HomeSaving, saveHome } from './save-home.ts'
import { environmentIn, findKmsFiles, inspectSettings, settingsIn, withKmsFiles } from './settings.ts'

export interface AttachOptions extends Keys {
  /** `[user@]host[:port]`, followed by `=ADDRESS` when the nodes reach the host under another address. */
  readonly host: string
  /** Without its `.service`. */
  readonly name: string
}

/** The plan that the operator reads first. */
export type Attachment = Described<typeof attachedSchema>

interface PreparedAttachment {
  readonly shown: Attachment
  readonly container: Container
  readonly holding: AttachedContainer
  readonly seen: SeenFromHost
  readonly secrets: string
  readonly kept: KeptSettings
}

const unitDir = '/etc/systemd/system'
const directoryOf = (name: string) => `/opt/${name}`
const secretsOf = (name: string) => `/etc/${name}`

/**
 * Puts the sequencer's container under a unit of its host after `consent` has approved the plan; null without approval.
 * The container stops only to save a home that lies in no volume, after `consentToPause` has returned. Throws EvhaError
 * after it has undone its other changes.
 */
export async function attach(
  options: AttachOptions,
  consent: (shown: Attachment) => Promise<boolean>,
  consentToPause: (shown: HomeSaving) => Promise<void>,
  ask?: PassphraseOf,
): Promise<Attachment | null> {
  const at = await openNamed(options.host.split('=')[0] ?? options.host, options.host, options, ask)
  try {
    const prepared = await prepare(at, options.name).catch(async (thrown: unknown) => {
      if (!(thrown instanceof InNoVolume)) throw thrown
      await saveHome(at, thrown, consentToPause, (saved) => foresee(at, options.name, saved))
      return prepare(at, options.name)
    })
    if (!(await consent(prepared.shown))) return null
    await heard(at, seeFree(prepared.holding))
    try {
      await doAttach(at, options.name, prepared)
    } catch (thrown) {
      await heard(at, letGo(prepared.holding, prepared.secrets))
      throw thrown
    }
    return prepared.shown
  } finally {
    await at.remote.close()
  }
}

async function prepare(at: NamedHost, name: string): Promise<PreparedAttachment> {
  const listed = await heard(at, findContainers())
  const { container, printed } = await withSettings(at, sequencerAmong(containersIn(listed), at.name))
  const home = homeIn(container)
  const unit = `${name}.service`
  const data = home.mount.source
  const places = [
    `/var/lib/${name}`,
    `/var/lib/docker/${name}`,
    // The project's folder may be moved or cleaned, so a place in it comes last.
    ...[container.folder, data].map((path) => `${dirOf(path)}/.${name}`),
  ]
  const text = await heard(at, inspectData(data, `${data}${home.rest}`, places))
  const place = placeFor(at, text, data)
  const view = viewOf(at, name, { container, home, place }, listed, text)
  const seen = seenFromHost(view)
  const hasKms = view.config.kms !== null
  const settings = settingsIn(printed, hasKms, container.program)
  const credentials = hasKms ? await heard(at, findKmsFiles(container.name)) : ''
  const { kept, files } = withKmsFiles(settings.kept, credentials, secretsOf(name))
  const binary = `${directoryOf(name)}/${container.program.slice(container.program.lastIndexOf('/') + 1)}`
  return {
    container,
    seen: { ...seen, secrets: [...seen.secrets, ...files] },
    kept,
    secrets: secretsOf(name),
    holding: { unit, binary, data, place, container: container.name, restart: container.restart },
    shown: {
      host: at.name,
      container: container.name,
      project: container.project,
      service: container.service,
      folder: container.folder,
      unit,
      data,
      place,
      rpc: seen.rpc,
      directory: directoryOf(name),
      opened: [
        ...seen.ports.reached.map(({ listen, container, port }) => `${listen} to ${container}:${port}`),
        ...seen.ports.forwarded.map(
          ({ listen, inside }) => `${listen} to ${container.name}:${inside.split(':').at(-1)}`,
        ),
      ],
      notKept: [...settings.dropped],
    },
  }
}

/** The container with the settings of its environment among its arguments, and the output of `inspectSettings`. */
async function withSettings(at: NamedHost, found: Container) {
  const printed = await heard(at, inspectSettings(found.name, found.imageId))
  const argv = withVariablesAsFlags(found.argv, found.program, environmentIn(printed))
  return { container: { ...found, argv }, printed }
}

/** Throws what `prepare` would refuse once the home has its volume. */
async function foresee(at: NamedHost, name: string, saved: Container): Promise<void> {
  const { container } = await withSettings(at, saved)
  const home = homeIn(container)
  const inside = `/proc/${(await heard(at, pidOf(container.name))).trim()}/root${home.inside}`
  const text = await heard(at, inspectData(inside, inside, []))
  refuseMissing(at, text)
  const listed = await heard(at, findContainers())
  seenFromHost(viewOf(at, name, { container, home, place: home.mount.source }, listed, text))
}

/** `listed` is the output of `findContainers`, and `text` that of `inspectData`. */
function viewOf(
  at: NamedHost,
  name: string,
  held: Pick<HostView, 'container' | 'home' | 'place'>,
  listed: string,
  text: string,
): HostView {
  const value = labelledLines(text)
  const configText = Buffer.from(value('config'), 'base64').toString('utf8')
  const listening = value('busy').split(' ')
  return {
    ...held,
    others: containersIn(listed),
    secrets: secretsOf(name),
    config: configOf(held.container, configText),
    inFile: configValues(`${configText}\n`),
    address: at.address?.ip ?? '127.0.0.1',
    busy: [...declaredIn(listed), ...listening.map((port) => Number.parseInt(port, 16))],
  }
}

function refuseMissing(at: NamedHost, text: string): void {
  const missing = everyLabelled(text)('missing')
  if (missing.length > 0)
    throw blocked(
      `${at.name}: ${missing.join(', ')} missing`,
      'install util-linux, iproute2, diffutils, systemd and Compose there',
    )
}

function placeFor(at: NamedHost, text: string, data: string): string {
  const value = labelledLines(text)
  if (value('held') !== '')
    throw blocked(
      `${at.name}: the data of ${data} already belongs to a unit`,
      advice`${evha('attach', { host: at.name, undo: true })} gives it back to Docker`,
    )
  refuseMissing(at, text)
  const place = value('place')
  if (place === '')
    throw blocked(
      `${at.name}: the data at ${data} cannot be moved by a rename: every possible place is taken or on another file system`,
      'docs/docker-compose.md#leave-the-container shows how to move it to a place of your choice',
    )
  return place
}

/** The node's configuration as it runs in the container: flags override the file. */
function configOf({ argv }: Container, configText: string): NodeConfig {
  const unit = parseUnit(
    heldUnit(argv[0]?.startsWith('/') === true ? argv[0] : `/${argv[0] ?? ''}`, argv.slice(1)),
  )
  return readConfig(`${configText}\n`, flagOverrides(nodeCommand(unit)))
}

async function doAttach(at: NamedHost, name: string, prepared: PreparedAttachment): Promise<void> {
  const { container, holding, seen, secrets, shown, kept } = prepared
  const files = containerFiles(directoryOf(name))
  const { project, service, folder } = container
  const member = {
    ...holding,
    home: seen.home,
    paths: await pathsOn(at, holding.unit, false),
    raftDir: `${seen.home}/${defaults.raft.dir}`,
  }
  const unit = heldUnit(holding.binary, seen.words)
  const image = (await heard(at, pinImage(container.imageId, container.image))).trim()
  const { reached, forwarded, named } = seen.ports
  const networks = Object.entries(container.names).filter(([, aliases]) => aliases.length > 0)
  const names = [
    ...networks.map(([network, aliases]) => `network ${network} ${aliases.join(' ')}\n`),
    ...named.map(({ port, target }) => `port ${port} ${target}\n`),
  ]
  const hasOwnSecret = seen.secrets.some(({ from }) => mountOf(from, container.mounts) === undefined)
  const installed: readonly (readonly [string, string, number])[] = [
    [files.attached, `${JSON.stringify({ ...holding, secrets })}\n`, 0o600],
    [holding.binary, launcherText(), 0o755],
    [
      files.compose,
      composeFile(
        { ...container, image },
        member,
        [...seen.secrets.map(({ to }) => to), ...seen.keyrings],
        kept,
      ),
      composeMode(kept),
    ],
    [files.forwards, forwarded.map(({ listen, inside }) => `${listen} ${inside}\n`).join(''), 0o644],
    ...(networks.length === 0 ? [] : [[files.names, names.join(''), 0o644] as const]),
    ...reached.flatMap((one) =>
      Object.entries(reachUnits(holding, one)).map(([path, text]) => [path, text, 0o644] as const),
    ),
    [files.held, `${[project, service, folder, holding.place, seen.rpc, seen.inside].join('\n')}\n`, 0o600],
    ...(hasOwnSecret ? [[files.only, `${container.id}\n`, 0o644] as const] : []),
    [files.heldWords, seen.words.map((word) => `${word}\0`).join(''), 0o600],
    [`${unitDir}/${holding.unit}`, unit, unitMode(unit)],
  ]
  await heard(at, {
    argv: ['mkdir', '-p', shown.directory],
    says: `make ${shown.directory}`,
    mutates: true,
    timeoutMs: 10_000,
  })
  for (const [path, content, mode] of installed) await writeOn(at, { content, mode }, path)
  await heard(at, makeMember(holding.binary))
  const before = (await heard(at, pidOf(container.name))).trim()
  await heard(at, hold(holding, seen.secrets))
  const after = (await heard(at, pidOf(container.name))).trim()
  if (after !== before) throw undone(`${at.name}: the container ${container.name} restarted meanwhile`)
  await seeAnswer(at, shown)
}

/** Checks that the node answers at the address that evha will use from now on. */
async function seeAnswer(at: NamedHost, { rpc }: Attachment): Promise<void> {
  const colon = rpc.lastIndexOf(':')
  const to = { host: rpc.slice(0, colon), port: Number(rpc.slice(colon + 1)) }
  const node = nodeRpc(() => at.remote.tunnel(to), { timeoutMs: 3_000 })
  for (let look = 0; look < 10; look++) {
    if ((await node.state()).kind === 'ok') return
    await realClock.sleep(500)
  }
  throw undone(`${at.name}: the node does not answer at ${rpc}`)
}

/**
 * Returns the container to Docker without a stop. Throws EvhaError 'blocked' while a run or a cluster needs the unit.
 */
export async function detach(
  options: AttachOptions,
  ask?: PassphraseOf,
): Promise<Pick<Attachment, 'host' | 'unit' | 'container'>> {
  const at = await openNamed(options.host.split('=')[0] ?? options.host, options.host, options, ask)
  try {
    const found = await readAttached(at, options.host, directoryOf(options.name))
    await refuseInUse(at, found)
    await heard(at, letGo(found, found.secrets))
    return { host: at.name, unit: found.unit, container: found.container }
  } finally {
    await at.remote.close()
  }
}

async function refuseInUse(at: NamedHost, { unit, container }: AttachedContainer): Promise<void> {
  const [run = ''] = (await heard(at, readClaim({ paths: await pathsOn(at, unit, false) }))).split(' ')
  if (run.trim() !== '')
    throw blocked(
      `${at.name}: the run ${run} needs ${unit}`,
      advice`end that run first: ${evha('abort', { run })}`,
    )
  const pid = (await heard(at, pidOf(container))).trim()
  if (pid !== '0') return
  throw blocked(
    `${at.name}: ${unit} does not run the container ${container}: this host is a member of a cluster, its node is stopped, or that container cannot start`,
    advice`systemctl status ${unit} shows which; a member goes back with ${evha('rollback')}; a container comes back by restoring its project's folder, then: systemctl restart ${unit}`,
  )
}
