import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { EvhaError, usage } from '../../../base/errors.ts'
import { quote } from '../../../base/quote.ts'
import { attachProcess } from '../../../operate/attach/process.ts'
import { initRunbook } from '../../../operate/init/init.ts'
import type { AskDa } from '../../../operate/init/init-da.ts'
import type { InitOptions } from '../../../operate/init/init-draft.ts'
import { type AskProxy, besideNode } from '../../../operate/init/init-route.ts'
import type { ChooseUnit } from '../../../operate/init/init-source.ts'
import { StartedOtherwise } from '../../../operate/init/init-source.ts'
import { stateDirOption } from '../../../run/command-on.ts'
import { widthOf, wrap } from '../../../ui/columns.ts'
import { printable } from '../../../ui/printable.ts'
import { paletteOf, wantsColour } from '../../../ui/style.ts'
import { type TerminalSettings, whyNotAsked } from '../../../ui/terminal/approver.ts'
import { askPlainly } from '../../../ui/terminal/line.ts'
import { terminalPassphrase } from '../../../ui/terminal/passphrase.ts'
import { processLines } from '../../../ui/text/attach.ts'
import { initText } from '../../../ui/text/init.ts'
import { explain } from '../../help.ts'
import { jsonOf } from '../../json/schema.ts'
import { isBrief, talk } from '../../output.ts'
import type { Act, Result } from '../../result.ts'
import type { SharedOptions } from '../../shared-options.ts'
import { attachAsked, consentTo, usualName } from '../attach.ts'
import { inspectedHosts } from './again.ts'
import { askDaNodes } from './da-nodes.ts'
import { writeExample } from './example.ts'
import { newFile, writeNew } from './file.ts'
import { type Asking, initNew } from './new-chain.ts'

interface Options {
  readonly source?: string
  readonly peer?: readonly string[]
  readonly out?: string
  readonly proxy?: string
  readonly unit?: string
  readonly db?: string
  readonly raftPort?: number
  readonly identity?: string
  readonly knownHosts?: string
  readonly example?: boolean
  readonly new?: boolean
  readonly chain?: string
  readonly da?: string
  readonly binary?: string
}

/** `evha init` */
export function addInit(program: Command, act: Act): void {
  const collect = (value: string, before: readonly string[] = []) => [...before, value]
  explain(program.command('init'), 'inspect your hosts, and write a runbook for them', [
    ['evha init', 'ask for the hosts at a terminal'],
    [
      'evha init --source root@a --peer root@b --peer root@c --out my-chain.yaml',
      'name the hosts yourself. evha asks only if the running node needs a systemd unit; without a terminal, --yes agrees to that',
    ],
    ['evha init --new', 'ask for the settings of a new chain, for `evha bootstrap`'],
    ['evha init --example', 'write runbook.yaml with every key explained, without contacting a host'],
  ])
    .option(
      '--source <ssh>',
      'the host of the running sequencer, or of any member of a cluster: [user@]host[:port]; append =ADDRESS if the other nodes use another address',
    )
    .option(
      '--peer <ssh>',
      'each other host of the cluster, in the same form; give 2, 4 or 6 of them, or with --new 3, 5 or 7',
      collect,
    )
    .option('--out <file>', 'the runbook to write; never overwrites a file')
    .addOption(
      new Option(
        '--proxy <ssh>',
        'where to run the proxy that sends users to the leader: a host, or `nodes`, or `none`',
      ).conflicts(['new', 'example']),
    )
    .option('--unit <name>', 'the unit of the sequencer, if several units start a node')
    .option('--db <name>', 'the database directory that holds the store, if there are several')
    .addOption(
      new Option(
        '--raft-port <port>',
        'the port for Raft (default: 5001); an existing cluster keeps its port',
      ).argParser(port),
    )
    .option('--identity <file>', 'the SSH key for the login (default: as ssh does)')
    .option('--known-hosts <file>', 'the known_hosts file (default: as ssh does)')
    .addOption(
      new Option(
        '--example',
        'write the commented example runbook instead, to fill in by hand (to runbook.yaml, or --out)',
      ).conflicts(['source', 'peer', 'unit', 'db', 'raftPort', 'identity', 'knownHosts']),
    )
    .addOption(
      new Option('--new', 'write the runbook of a new chain').conflicts([
        'source',
        'unit',
        'raftPort',
        'example',
      ]),
    )
    .addOption(new Option('--chain <id>', 'the id of the new chain').implies({ new: true }))
    .addOption(
      new Option('--da <url>', "the URL of the new chain's data availability (DA) node").implies({
        new: true,
      }),
    )
    .addOption(new Option('--binary <path>', "the node's program for the new chain").implies({ new: true }))
    .action((options: Options) =>
      act((shared) => {
        if (options.example === true) return writeExample(options.out)
        const terminal = terminalOf(shared, newExample)
        return options.new === true ? initNew(options, askingOn(terminal), terminal) : init(options, shared)
      }),
    )
}

const newExample =
  'evha init --new --chain ID --peer SSH --peer SSH --peer SSH --binary PATH --da URL --out FILE'

function port(text: string): number {
  const number = Number(text)
  if (/^\d+$/.test(text) && number >= 1 && number <= 65_535) return number
  throw new InvalidArgumentError('It must be a port number from 1 to 65535.')
}

interface Terminal extends TerminalSettings {
  /** A command that needs no questions. */
  readonly example: string
}

function terminalOf(shared: SharedOptions, example: string): Terminal {
  const { stdin, stderr, env } = process
  return { ...shared, stdin, stderr, env, closing: new AbortController().signal, example }
}

const askingOn = (terminal: Terminal): Asking => ({
  asked: (flag, question) => asked(terminal, flag, question),
  hosts: () => askPeers(terminal, 0),
  out: () => askOut(terminal),
})

async function init(options: Options, shared: SharedOptions): Promise<Result> {
  const { stdout, env } = process
  const terminal = terminalOf(shared, 'evha init --source SSH --peer SSH --peer SSH --out FILE')
  if (options.out !== undefined) newFile(options.out)
  const request = await optionsOf(options, terminal)
  const file = options.out ?? (await askOut(terminal))
  const path = newFile(file)
  const passphraseOf = terminalPassphrase(terminal)
  const changed: string[] = []
  let proxy: string | undefined
  const askOnce: AskProxy = async (port, missing) => {
    proxy ??= await (missing === undefined ? askProxy(terminal, port) : askInstalled(terminal, missing))
    return proxy
  }
  let ownDa: Awaited<ReturnType<AskDa>> | undefined
  const askDaOnce: AskDa = async (members, present) => {
    ownDa ??= await askDaNodes(terminal, members, present)
    return ownDa
  }
  const result = await inspectedHosts(
    request,
    file,
    terminal,
    (asked) => initRunbook(asked, chooseOn(terminal), passphraseOf, askOnce, askDaOnce),
    async ({ source, unit = usualName, ...keys }, why) => {
      const host = why instanceof StartedOtherwise ? why.host : source
      const asked = { ...keys, host, name: unit.replace(/\.service$/, '') }
      const holder =
        why instanceof StartedOtherwise
          ? await attachProcess(
              asked,
              why.process,
              (shown) => consentTo(processLines(shown), shared),
              passphraseOf,
            )
          : ((await attachAsked(asked, shared))?.unit ?? null)
      if (holder !== null) changed.push(`${holder} now manages the node on ${host.split('=')[0]}`)
      return holder
    },
  )
  writeNew(path, result.text)
  return {
    exitCode: 0,
    json: jsonOf('init', {
      file: path,
      chain: result.chain,
      found: result.found,
      assumed: result.assumed,
      warnings: [...result.blockers, ...result.warnings],
    }),
    text: initText(
      result,
      widthOf(stdout),
      paletteOf(wantsColour(stdout, env, shared.color)),
      isBrief(shared),
    ),
    last: [
      ...wrap(
        `written: ${path}; ${changed.join('; ') || 'nothing was changed on any host'}`,
        widthOf(process.stderr),
      ),
      result.isCluster
        ? 'the hosts are a cluster already, so there is nothing to migrate. Read the runbook, then check the cluster:'
        : 'continue with:',
      `  evha check ${quote(file.startsWith('-') ? path : file)}${stateDirOption(shared.stateDir)}`,
    ],
  }
}

/** The options from the command line, and on a terminal from questions. */
async function optionsOf(options: Options, terminal: Terminal): Promise<InitOptions> {
  const source = options.source ?? (await asked(terminal, '--source', 'the sequencer, [user@]host[:port]'))
  const peers = options.peer ?? (await askPeers(terminal))
  return {
    source,
    peers,
    ...(options.proxy === undefined ? {} : { proxy: options.proxy }),
    ...(options.unit === undefined ? {} : { unit: options.unit }),
    ...(options.db === undefined ? {} : { db: options.db }),
    ...(options.raftPort === undefined ? {} : { raftPort: options.raftPort }),
    ...(options.identity === undefined ? {} : { identityFile: resolve(options.identity) }),
    ...(options.knownHosts === undefined ? {} : { knownHostsFile: resolve(options.knownHosts) }),
  }
}

async function asked(terminal: Terminal, flag: string, question: string, usual = ''): Promise<string> {
  const refusal = whyNotAsked(terminal)
  if (refusal !== null) throw usage(`${flag} is not given, and ${refusal}`, terminal.example)
  const answer = await askPlainly(terminal, question)
  if (answer !== null) return answer || usual || asked(terminal, flag, question)
  throw new EvhaError({
    kind: 'interrupted',
    message: 'nothing was written',
    changedAnything: 'no',
    retryable: true,
    hint: 'type evha init to begin again',
  })
}

const nodesMax = 7
const usualFile = 'runbook.yaml'

/** `beside`: how many nodes of the cluster are known already. */
async function askPeers(terminal: Terminal, beside = 1): Promise<string[]> {
  const peers = [await asked(terminal, '--peer', 'a host for a new node')]
  while (peers.length + beside < nodesMax) {
    const isWhole = peers.length + beside > 1 && (peers.length + beside) % 2 === 1
    const left = isWhole
      ? `enter: these ${peers.length}, a cluster of ${peers.length + beside}`
      : 'at least one more'
    const answer = await askPlainly(terminal, `another one (${left})`)
    if (answer === null) return [await asked({ ...terminal, input: false }, '--peer', '')]
    if (answer === '' && isWhole) return peers
    if (answer !== '') peers.push(answer)
  }
  return peers
}

async function askProxy(terminal: Terminal, port: number): Promise<string | undefined> {
  if (whyNotAsked(terminal) !== null) return undefined
  talk([
    'A cluster needs a proxy that follows its leader. Name a host for it, or type none.',
    `It will have port ${port}. Enter puts one on each node instead, at port ${besideNode(port)}.`,
    'A proxy listens on every address of its host.',
  ])
  return asked(terminal, '--proxy', 'where should the proxy run', 'nodes')
}

/** Nobody may pass this by in silence: a runbook without the cluster's proxy would lose its users. */
function askInstalled(terminal: Terminal, missing: string): Promise<string> {
  if (whyNotAsked(terminal) === null) talk([printable(missing)])
  const example = `${missing}. Name its host with --proxy SSH, or give --proxy none`
  return asked({ ...terminal, example }, '--proxy', 'the host of that proxy, [user@]host[:port], or none')
}

async function askOut(terminal: Terminal): Promise<string> {
  for (;;) {
    const answer = await asked(terminal, '--out', `the runbook to write (enter: ${usualFile})`, usualFile)
    if (!existsSync(answer)) return answer
    talk([`  ${answer} exists already; evha does not overwrite it`])
  }
}

/** On a terminal the operator chooses the unit; elsewhere nobody can. */
function chooseOn(terminal: TerminalSettings): ChooseUnit {
  return async (units) => {
    if (whyNotAsked(terminal) !== null) return null
    talk(['several units start a node:', ...units.map(({ name, active }) => `  ${name}  ${active}`)])
    const answer = await askPlainly(terminal, 'which one is the sequencer')
    return answer === '' ? null : answer
  }
}
