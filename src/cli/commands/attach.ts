import { resolve } from 'node:path'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { EvhaError } from '../../base/errors.ts'
import { quote } from '../../base/quote.ts'
import { notYetUp } from '../../evnode/container.ts'
import { type Attachment, type AttachOptions, attach, detach } from '../../operate/attach/attach.ts'
import type { HomeSaving } from '../../operate/attach/save-home.ts'
import { refolded, widthOf } from '../../ui/columns.ts'
import { whyNotAsked } from '../../ui/terminal/approver.ts'
import { askPlainly } from '../../ui/terminal/line.ts'
import { terminalPassphrase } from '../../ui/terminal/passphrase.ts'
import { attachedText, attachLines, savingLines } from '../../ui/text/attach.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import { talk } from '../output.ts'
import type { Act, Result } from '../result.ts'
import type { SharedOptions } from '../shared-options.ts'
import { terminalOf, typedName } from '../typed-name.ts'

export const usualName = 'ev-node'

interface Options {
  readonly name: string
  readonly undo?: boolean
  readonly identity?: string
  readonly knownHosts?: string
}

/** `evha attach SSH` */
export function addAttach(program: Command, act: Act): void {
  explain(program.command('attach'), 'put a running Docker Compose sequencer under a systemd unit', [
    ['evha attach root@a', 'show the changes, ask, then make them; the chain keeps running'],
    ['evha attach root@a --undo', 'give the container back to Docker, without stopping it'],
  ])
    .argument(
      '<ssh>',
      'where the sequencer runs: [user@]host[:port]; append =ADDRESS if the other nodes use another address',
    )
    .addOption(
      new Option('--name <name>', 'the name of the unit and its directories')
        .argParser(plainName)
        .default(usualName),
    )
    .option('--undo', 'give the container back to Docker')
    .option('--identity <file>', 'the SSH key for the login (default: as ssh does)')
    .option('--known-hosts <file>', 'the known_hosts file (default: as ssh does)')
    .action((host: string, options: Options) =>
      act((shared) => (options.undo === true ? undo(host, options, shared) : begin(host, options, shared))),
    )
}

function plainName(text: string): string {
  if (/^[a-z][a-z0-9-]{0,40}$/.test(text)) return text
  throw new InvalidArgumentError('It must be lower-case letters, digits and dashes, such as ev-node.')
}

const optionsOf = (host: string, { name, identity, knownHosts }: Options): AttachOptions => ({
  host,
  name,
  ...(identity === undefined ? {} : { identityFile: resolve(identity) }),
  ...(knownHosts === undefined ? {} : { knownHostsFile: resolve(knownHosts) }),
})

/** Shows the plan, asks, and carries it out; null when the operator declined or could not be asked. */
export function attachAsked(request: AttachOptions, shared: SharedOptions): Promise<Attachment | null> {
  return attach(
    request,
    (shown) => consentTo(attachLines(shown), shared),
    (shown) => consentToPause(shown, shared),
    terminalPassphrase(terminalOf(shared)),
  )
}

/** A pause of the chain is a gate: `--yes` does not approve it. */
async function consentToPause(shown: HomeSaving, shared: SharedOptions): Promise<void> {
  const { chain, container, home } = shown
  const waiting = (why: string | null) =>
    new EvhaError({
      kind: 'waiting',
      message: `${container}: ${home} is not in a volume, and saving it pauses the chain; nothing was changed${why === null ? '' : `: ${why}`}`,
      changedAnything: 'no',
      retryable: true,
      hint: `${notYetUp}. Type the same command at a terminal, or add --confirm save=CHAIN_ID`,
    })
  talk([...refolded(savingLines(shown), widthOf(process.stderr)), ''])
  const given =
    shared.confirms.get('save') ??
    (await typedName(shared, { what: `type ${chain} to save the home`, says: [], notNamed: waiting }))
  if (given !== chain) throw waiting(`the chain is ${chain}, not ${JSON.stringify(given)}`)
  talk([`saving ${home}; the chain is down until the new container has started`])
}

export async function consentTo(plan: readonly string[], shared: SharedOptions): Promise<boolean> {
  talk([...refolded(plan, widthOf(process.stderr)), ''])
  return shared.yes || (await askPlainly(terminalOf(shared), 'Make these changes? Type yes')) === 'yes'
}

async function begin(host: string, options: Options, shared: SharedOptions): Promise<Result> {
  const done = await attachAsked(optionsOf(host, options), shared)
  if (done !== null)
    return {
      exitCode: 0,
      json: jsonOf('attached', done),
      text: attachedText(done),
      last: ['continue with:', `  evha init --source ${quote(host)}`],
    }
  const refusal = whyNotAsked(terminalOf(shared))
  throw new EvhaError({
    kind: 'waiting',
    message: `the container was not put under a unit${refusal === null ? '' : `: ${refusal}`}`,
    changedAnything: 'no',
    retryable: true,
    hint: `evha attach ${quote(host)} --yes does it without asking`,
  })
}

async function undo(host: string, options: Options, shared: SharedOptions): Promise<Result> {
  const {
    unit,
    container,
    host: name,
  } = await detach(optionsOf(host, options), terminalPassphrase(terminalOf(shared)))
  return {
    exitCode: 0,
    json: jsonOf('detached', { host: name, unit, container }),
    text: `${unit} was removed. Docker manages the container ${container} again, and it was not stopped\n`,
  }
}
