import { createHash } from 'node:crypto'
import { createReadStream, readFileSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { type Command, Option } from 'commander'
import { usage } from '../../base/errors.ts'
import { specBytesMax } from '../../evm/compare-clients.ts'
import { durationMs } from '../../evnode/config/go-duration.ts'
import { changedTogether, mayDiffer, whyNotDiffer } from '../../evnode/config/may-differ.ts'
import { isObject, objectOr } from '../../evnode/json.ts'
import { isPlainValue } from '../../evnode/unit/edit-flags.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import type { DriveOptions, RunEnd } from '../../run/api.ts'
import { startRun } from '../../run/drive/drive.ts'
import type { Procedure } from '../../run/procedure.ts'
import { repair } from '../../run/procedures/repair.ts'
import { halt, restart } from '../../run/procedures/restart.ts'
import { upgrade } from '../../run/procedures/upgrade.ts'
import { reportOf } from '../../run/report/report.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import { loadRunbook } from '../../runbook/load.ts'
import { unlessUnread } from '../../step-kit/run-command.ts'
import type { AskedRestart } from '../../steps/restart/facts.ts'
import { isSingle } from '../../steps/upgrade/check.ts'
import { driveCommand } from '../drive.ts'
import { type DryRunOption, dryRunOption, startOrDryRun } from '../dry-run.ts'
import { explain } from '../help.ts'
import type { Act } from '../result.ts'
import { refuseUnknownNodes } from './repair.ts'

interface Options extends DryRunOption {
  readonly binary?: string
  readonly image?: string
  readonly config?: readonly string[]
  readonly passphraseFile?: string
  readonly reboot?: true
  readonly node?: string
  readonly leader?: string
  readonly without?: readonly string[]
  readonly clientBinary?: string
  readonly clientImage?: string
  readonly clientSpec?: string
  readonly clientFlag?: readonly string[]
  readonly together?: true
  readonly halt?: true
}

const collect = (value: string, before: readonly string[] = []) => [...before, value]

const ofAll = (flags: string, says: string) =>
  new Option(flags, says).conflicts(['node', 'leader', 'reboot', 'without'])

/** `evha restart RUNBOOK` */
export function addRestart(program: Command, act: Act): void {
  explain(program.command('restart'), 'restart or upgrade the nodes one by one, the leader last', [
    ['evha restart runbook.yaml', 'ask once, then restart one node after the other'],
    [
      'evha restart runbook.yaml --binary ./new-build',
      'upgrade a cluster or a single sequencer; a node that fails gets its old binary back',
    ],
    ['evha restart runbook.yaml --image example/ev-node:v2', 'the same for nodes in containers'],
    ['evha restart runbook.yaml --config raft.election_timeout=3s', 'change a setting of evnode.yaml'],
    ['evha restart runbook.yaml --client-spec genesis.json', 'schedule a hard fork in each execution client'],
    ['evha restart runbook.yaml --reboot', 'reboot each host in turn'],
    ['evha restart runbook.yaml --node node-2', 'restart only this member; afterwards another one leads'],
  ])
    .argument('<runbook>', 'the runbook file')
    .option('--binary <file>', 'a new build of the node, for nodes without a container')
    .option('--image <name>', 'the new image for nodes in containers, from its registry or from a host')
    .option('--config <key=value>', 'change a setting of evnode.yaml; repeatable', collect)
    .option('--passphrase-file <file>', 'encrypt the key with the new passphrase in this local file')
    .addOption(ofAll('--client-binary <file>', 'a new build of the execution client'))
    .addOption(ofAll('--client-image <name>', 'the new image for execution clients in containers'))
    .addOption(ofAll('--client-spec <file>', 'a new chain spec for the execution clients'))
    .addOption(
      ofAll(
        '--client-flag <name=value>',
        'set a flag of the execution clients; `name=` removes it; repeatable',
      ).argParser(collect),
    )
    .addOption(
      ofAll('--together', 'stop all members at one height, for a build that computes a different state'),
    )
    .addOption(ofAll('--halt', 'like --together, but leave the chain halted until `evha resume`'))
    .option('--reboot', 'reboot the hosts one by one')
    .addOption(
      new Option('--node <name>', 'restart only this member; if it leads, another one takes over').conflicts([
        'binary',
        'image',
        'passphraseFile',
      ]),
    )
    .addOption(
      new Option('--leader <name>', 'make this member the leader; only the old leader restarts').conflicts([
        'binary',
        'image',
        'config',
        'passphraseFile',
        'reboot',
        'node',
      ]),
    )
    .addOption(
      new Option('--without <name>', 'leave out a member that is down, to change DA meanwhile; repeatable')
        .argParser(collect)
        .conflicts(['binary', 'image', 'config', 'passphraseFile', 'reboot', 'leader']),
    )
    .addOption(dryRunOption())
    .action((runbook: string, { dryRun, ...written }: Options) =>
      act(async (shared) => {
        const named = written.node ?? written.leader
        if (named !== undefined) refuseUnknownNodes(runbook, [named])
        if (written.without !== undefined) refuseWithout(runbook, written.without, named)
        const asked = await askedIn(written)
        const chosen = (ask: PassphraseOf | undefined) => procedureFor(runbook, asked, ask)
        if (dryRun) return startOrDryRun(chosen, runbook, { dryRun, asked }, shared)
        return driveCommand(shared, async (options) =>
          withRepair(
            runbook,
            options,
            await startRun(await chosen(options.passphraseOf), runbook, { ...options, asked }),
          ),
        )
      }),
    )
}

function refuseWithout(path: string, without: readonly string[], node: string | undefined): void {
  refuseUnknownNodes(path, without)
  if (node !== undefined && without.includes(node))
    throw usage(
      `${node} is the node to restart, so --without cannot name it`,
      'name only members that are down',
    )
  const { nodes, quorum } = loadRunbook(path)
  const left = nodes.length - new Set(without).size
  if (left < quorum)
    throw usage(
      `--without leaves ${left} of ${nodes.length} members, and a majority needs ${quorum}`,
      'bring a member back first; if their disks are lost for good: evha recover RUNBOOK',
    )
}

/** The gate of the restart has announced this repair. */
async function withRepair(runbook: string, options: DriveOptions, end: RunEnd): Promise<RunEnd> {
  if (end.outcome !== 'putBack' || options.stopSoon()) return end
  const { nodes, chain } = reportOf(options.stateDir, end.run)
  const node = nodes?.find(({ needsRepair }) => needsRepair)?.node
  if (node === undefined) return end
  const confirms = new Map([['repair', chain]])
  const repaired = await startRun(repair, runbook, { ...options, confirms, asked: { node, without: [] } })
  return repaired.exitCode === 0 ? end : repaired
}

/** A source that cannot be read gets the restart, whose first step names the cause. */
async function procedureFor(
  path: string,
  asked: AskedRestart,
  ask: PassphraseOf | undefined,
): Promise<Procedure> {
  const runbook = loadRunbook(path)
  const { binary, image, client, together } = asked
  const ofCluster = together ? halt : restart
  const isPlain = Object.keys(asked).length === 0
  const mayBeSingle = isPlain || client !== undefined || (!together && (binary ?? image) !== undefined)
  if (!mayBeSingle || runbook.newChain !== null) return ofCluster
  return (await withoutRun(runbook, { ask }, (context) => unlessUnread(() => isSingle(context))))
    ? upgrade
    : ofCluster
}

async function askedIn(options: Options): Promise<AskedRestart> {
  const {
    binary,
    image,
    config,
    passphraseFile,
    clientBinary,
    clientImage,
    clientSpec,
    clientFlag,
    ...rest
  } = options
  const settings = config?.map(settingIn)
  const pace = settings?.find(([key]) => changedTogether.includes(key))?.[0]
  if (pace !== undefined && (rest.node ?? rest.reboot) !== undefined)
    throw usage(`${pace} can only be changed on all members at once`, 'leave --node and --reboot out')
  return {
    ...rest,
    ...((pace ?? rest.halt) === undefined ? {} : { together: true }),
    ...(passphraseFile === undefined ? {} : { passphraseFile: resolve(passphraseFile) }),
    ...(binary === undefined ? {} : { binary: await fileIn('--binary', binary) }),
    ...(image === undefined ? {} : { image }),
    ...(settings === undefined ? {} : { config: Object.fromEntries(settings) }),
    ...((clientBinary ?? clientImage ?? clientSpec ?? clientFlag) === undefined
      ? {}
      : { client: await clientIn(options) }),
  }
}

async function clientIn({
  clientBinary,
  clientImage: image,
  clientSpec,
  clientFlag = [],
}: Options): Promise<NonNullable<AskedRestart['client']>> {
  const spec = clientSpec === undefined ? undefined : await fileIn('--client-spec', clientSpec)
  if (
    spec !== undefined &&
    (statSync(spec.path).size > specBytesMax ||
      !isObject(objectOr(readFileSync(spec.path, 'utf8'))?.['config']))
  )
    throw usage(
      `--client-spec ${clientSpec} is not a chain spec`,
      'give the genesis file of the clients: JSON with `config`, in UTF-8 without a byte order mark, of 16 MiB at most',
    )
  if (image !== undefined && !(/^\w/.test(image) && isPlainValue(image)))
    throw usage(`--client-image ${image} is not an image name`, 'write it as NAME:TAG')
  return {
    flags: clientFlag.map(clientFlagIn),
    ...(clientBinary === undefined ? {} : { binary: await fileIn('--client-binary', clientBinary) }),
    ...(image === undefined ? {} : { image }),
    ...(spec === undefined ? {} : { spec }),
  }
}

function clientFlagIn(written: string): string {
  const flag = written.replace(/^--/, '')
  const name = flag.replace(/=.*/s, '')
  if (!/^[a-z][\w.-]*$/.test(name) || !isPlainValue(flag))
    throw usage(
      `--client-flag ${name} is not a flag with a plain value`,
      'write NAME, NAME=VALUE or NAME=, without spaces, quotes or wildcards',
    )
  if (/^(authrpc\.|datadir|chain$|http(\.addr|\.port)?$|p2p-secret)/.test(name))
    throw usage(
      `--${name} cannot be set for all clients: it differs by host, or the node depends on it`,
      "change it in the client's unit; for a chain spec use --client-spec",
    )
  return flag
}

async function fileIn(option: string, file: string): Promise<{ path: string; sha256: string }> {
  const digest = createHash('sha256')
  try {
    await pipeline(createReadStream(file), digest)
  } catch (error) {
    throw usage(
      `${option} ${file} cannot be read: ${(error as Error).message}`,
      `give the path of a ${option.endsWith('spec') ? 'chain spec' : 'build'}`,
    )
  }
  return { path: resolve(file), sha256: digest.digest('hex') }
}

function settingIn(written: string): readonly [string, string] {
  const at = written.indexOf('=')
  const [key, value] = [written.slice(0, at).toLowerCase(), written.slice(at + 1)]
  if (at < 1 || value === '')
    throw usage(
      `--config ${written} is not a setting`,
      'write it as --config KEY=VALUE, such as log.level=warn',
    )
  if (changedTogether.includes(key)) {
    if (key.endsWith('mode') ? /^(true|false)$/.test(value) : (durationMs(value) ?? 0) > 0)
      return [key, value]
    throw usage(
      `${key} cannot be ${value}`,
      `write ${key.endsWith('mode') ? 'true or false' : 'a time, such as 500ms or 2s'}`,
    )
  }
  const why = whyNotDiffer(key)
  if (why !== null)
    throw usage(
      `${key} cannot be changed node by node: ${why}`,
      `evha changes these one member at a time: ${mayDiffer.join(', ')}; and these on all members at once: ${changedTogether.join(', ')}`,
    )
  return [key, value]
}
