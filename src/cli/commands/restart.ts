import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { type Command, Option } from 'commander'
import { usage } from '../../base/errors.ts'
import { mayDiffer, whyNotDiffer } from '../../evnode/config/may-differ.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import type { Procedure } from '../../run/procedure.ts'
import { restart } from '../../run/procedures/restart.ts'
import { upgrade } from '../../run/procedures/upgrade.ts'
import { withoutRun } from '../../run/without-run.ts'
import { loadRunbook } from '../../runbook/load.ts'
import { unlessUnread } from '../../step/run-command.ts'
import type { AskedRestart } from '../../steps/restart/facts.ts'
import { isSingle } from '../../steps/upgrade/check.ts'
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
}

const collect = (value: string, before: readonly string[] = []) => [...before, value]

/** `evha restart RUNBOOK` */
export function addRestart(program: Command, act: Act): void {
  explain(program.command('restart'), 'restart or upgrade the nodes one by one, the leader last', [
    ['evha restart runbook.yaml', 'asks once, then goes from node to node'],
    [
      'evha restart runbook.yaml --binary ./new-build',
      'a new binary, also for a single sequencer; a node that fails gets the old one back',
    ],
    ['evha restart runbook.yaml --image example/ev-node:v2', 'the same for nodes in containers'],
    ['evha restart runbook.yaml --config raft.election_timeout=3s', 'with a changed setting of evnode.yaml'],
    ['evha restart runbook.yaml --reboot', 'reboot each host in turn'],
    ['evha restart runbook.yaml --node node-2', 'only this member; afterwards another one leads'],
  ])
    .argument('<runbook>', 'the runbook file')
    .option('--binary <file>', 'a new build of the node, for nodes without a container')
    .option('--image <name>', 'the new image for nodes in containers; a host without it pulls it')
    .option('--config <key=value>', 'a setting of evnode.yaml; repeatable', collect)
    .option('--passphrase-file <file>', 'a file here with a new passphrase for the key')
    .option('--reboot', 'reboot each host in its turn')
    .addOption(
      new Option('--node <name>', 'restart only this member, and move the lead away from it').conflicts([
        'binary',
        'image',
        'passphraseFile',
      ]),
    )
    .addOption(
      new Option(
        '--leader <name>',
        'move the lead to this member; only the former leader restarts',
      ).conflicts(['binary', 'image', 'config', 'passphraseFile', 'reboot', 'node']),
    )
    .addOption(dryRunOption())
    .action((runbook: string, { dryRun, ...written }: Options) =>
      act(async (shared) => {
        const named = written.node ?? written.leader
        if (named !== undefined) refuseUnknownNodes(runbook, [named])
        const asked = await askedIn(written)
        return startOrDryRun((ask) => procedureFor(runbook, asked, ask), runbook, { dryRun, asked }, shared)
      }),
    )
}

/** A source that cannot be read gets the restart, whose first step names the cause. */
async function procedureFor(
  path: string,
  { binary, image }: AskedRestart,
  ask: PassphraseOf | undefined,
): Promise<Procedure> {
  const runbook = loadRunbook(path)
  if ((binary ?? image) === undefined || runbook.newChain !== null) return restart
  return (await withoutRun(runbook, { ask }, (context) => unlessUnread(() => isSingle(context))))
    ? upgrade
    : restart
}

async function askedIn({ binary, image, config, passphraseFile, ...rest }: Options): Promise<AskedRestart> {
  return {
    ...rest,
    ...(passphraseFile === undefined ? {} : { passphraseFile: resolve(passphraseFile) }),
    ...(binary === undefined ? {} : { binary: { path: resolve(binary), sha256: await digestOf(binary) } }),
    ...(image === undefined ? {} : { image }),
    ...(config === undefined ? {} : { config: Object.fromEntries(config.map(settingIn)) }),
  }
}

async function digestOf(file: string): Promise<string> {
  const digest = createHash('sha256')
  try {
    await pipeline(createReadStream(file), digest)
  } catch (error) {
    throw usage(`--binary ${file} cannot be read: ${(error as Error).message}`, 'give the path of a build')
  }
  return digest.digest('hex')
}

function settingIn(written: string): readonly [string, string] {
  const at = written.indexOf('=')
  const [key, value] = [written.slice(0, at).toLowerCase(), written.slice(at + 1)]
  if (at < 1 || value === '')
    throw usage(
      `--config ${written} is not a setting`,
      'write it as --config KEY=VALUE, such as log.level=warn',
    )
  const why = whyNotDiffer(key)
  if (why !== null)
    throw usage(
      `${key} cannot be changed node by node: ${why}`,
      `members may differ in ${mayDiffer.join(', ')}`,
    )
  return [key, value]
}
