// A sequencer that a wrapper, a user's unit or a terminal has started gets a unit that starts the node itself. The node
// keeps running.

import { posix } from 'node:path'
import { type Advice, advice, evha } from '../../base/advice.ts'
import { changes, reads, sh } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { quoteAll } from '../../base/quote.ts'
import { listParents, startedBy, systemUnitOf } from '../../check/preflight/starters/started-by.ts'
import type { HostProcess } from '../../check/preflight/starters/starters.ts'
import { keyOfVariable, withVariablesAsFlags } from '../../evnode/config/variables.ts'
import { homeFiles } from '../../evnode/home.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { absoluteWords, ownVariables, startLines, takenFrom } from '../../evnode/unit/of-process.ts'
import { holdDropIn, replacedDropInName } from '../../evnode/unit/permit.ts'
import { homeOfStart, nodeCommand, parseUnit } from '../../evnode/unit/unit.ts'
import { everyLabelled, labelledLines, processEntries } from '../../host/labelled-lines.ts'
import { disableUnit, reloadUnits, reloadUserUnits } from '../../host/systemd/systemd.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { defaults } from '../../runbook/defaults.ts'
import { heard, type NamedHost, openNamed, writeOn } from '../init/init-hosts.ts'
import type { AttachOptions } from './attach.ts'

/** The plan that the operator reads first. */
export interface ProcessAttachment {
  readonly host: string
  readonly pid: number
  readonly unit: string
  /** The unit exists and has this process already. */
  readonly isOwn: boolean
  readonly program: string
  readonly home: string
  /** Names of the variables that the unit gets. */
  readonly variables: readonly string[]
  /** The unit that has started the process and must not do so again; '' without one. */
  readonly oldStarter: string
  /** The command on the host that takes everything back, without a stop. */
  readonly undo: string
}

interface Prepared {
  readonly shown: ProcessAttachment
  readonly files: readonly { readonly path: string; readonly content: string }[]
  /** Makes a user's systemd read its units again. */
  readonly reloadUser: readonly [string, ...string[]] | null
}

/** Returns the unit; null without the approval of `consent`. Throws EvhaError after it has undone its changes. */
export async function attachProcess(
  options: AttachOptions,
  process: HostProcess,
  consent: (shown: ProcessAttachment) => Promise<boolean>,
  ask?: PassphraseOf,
): Promise<string | null> {
  const at = await openNamed(options.host.split('=')[0] ?? options.host, options.host, options, ask)
  try {
    const { shown, files, reloadUser } = await attachmentOf(at, process, options.name)
    if (!(await consent(shown))) return null
    try {
      await heard(
        at,
        changes('make the directories', ['mkdir', '-p', ...files.map(({ path }) => posix.dirname(path))]),
      )
      for (const { path, content } of files) await writeOn(at, { content, mode: unitMode(content) }, path)
      if (reloadUser !== null) await heard(at, changes("reload the user's units", reloadUser))
      const hold = changes(
        `put process ${shown.pid} under ${shown.unit}`,
        sh('hold-process.sh', { unit: shown.unit, pid: shown.pid }),
      )
      await heard(at, shown.isOwn ? reloadUnits() : hold)
    } catch (thrown) {
      await heard(at, changes('take the unit back', ['sh', '-c', shown.undo]))
      throw thrown
    }
    return shown.unit
  } finally {
    await at.remote.close()
  }
}

/** Reads only. Throws EvhaError 'blocked' for a process that evha cannot take. */
export async function attachmentOf(at: NamedHost, process: HostProcess, name: string): Promise<Prepared> {
  const { pid, user, workingDirectory } = process
  const system = systemUnitOf(process)
  const inspect = sh('inspect-process.sh', {
    pid,
    unit: system,
    wanted: `${name}.service`,
    below: homeFiles('').genesis,
  })
  const printed = await heard(at, reads(`read how process ${pid} runs`, inspect, { sensitive: true }))
  const [value, all] = [labelledLines(printed), everyLabelled(printed)]
  const refuse = (why: string, cure: Advice) =>
    blocked(
      `${at.name}: no unit of systemd starts a node; process ${pid} of ${user} runs ${process.program} without one, and ${why}`,
      cure,
    )

  const [, second = '', ...rest] = processEntries(value('words'))
  // The kernel starts a script through its interpreter.
  const isScript = second.includes('/') && !second.startsWith('-')
  const program = isScript
    ? posix.resolve(workingDirectory, second)
    : process.program.replace(/ \(deleted\)$/, '')
  const words = withVariablesAsFlags(
    isScript ? rest : [second, ...rest],
    program,
    processEntries(value('variables')),
  )
  const home = homeOfStart(['', ...words], workingDirectory) || defaultHome(all('home'), program)
  if (home === undefined) throw refuse('evha cannot tell its home', 'start it with --home DIR')
  const {
    ownUnit,
    oldUnit: oldStarter,
    uid,
    supervisor,
  } = startedBy(process, await heard(at, listParents(process)))
  const isOwn = ownUnit !== ''
  if (supervisor !== '')
    throw refuse(
      `${supervisor}${oldStarter === '' ? '' : ` in ${oldStarter}`} may start it again`,
      advice`let a unit run it instead: write a runbook with ${evha('init', { example: true })}, and ${evha('check', { 'unit-file': 'ev-node.service' })} writes the unit and prints the steps, which cost one restart`,
    )

  const variables = ownVariables(
    processEntries(value('variables')),
    (name) => (isOwn && all('set').includes(name)) || keyOfVariable(name, program) !== undefined,
  )
  const start = startLines(
    [program, ...absoluteWords(words, workingDirectory, home)],
    user,
    workingDirectory,
    variables,
  )
  const unit = isOwn ? system : `${name}${value('wanted') === 'not-found' ? '' : '-sequencer'}.service`
  const { units } = defaults.paths
  const text = `${takenFrom(pid)}\n${isOwn ? ['[Service]', ...start].join('\n') : newUnit(start)}\n`
  // Throws for a command that is no node's.
  nodeCommand(parseUnit(text))
  const fenceDir = `${uid === '' ? units : '/etc/systemd/user'}/${oldStarter}.d`
  const fence = `${holdDropIn('/run/evha/never', `${unit} runs its node now`)}[Service]\nRestart=no\n`
  const files = [
    { path: isOwn ? `${units}/${unit}.d/80-evha-command.conf` : `${units}/${unit}`, content: text },
    ...(oldStarter === '' ? [] : [{ path: `${fenceDir}/${replacedDropInName}`, content: fence }]),
  ]
  const reloadUser = uid === '' ? null : reloadUserUnits(user, uid).argv
  const undo = [
    ...(isOwn ? [] : [disableUnit(unit).argv]),
    ['rm', '-f', ...files.map(({ path }) => path)],
    ...(reloadUser === null ? [] : [reloadUser]),
    reloadUnits().argv,
  ]
  const names = variables.map((one) => one.slice(0, one.indexOf('=')))
  return {
    files,
    reloadUser,
    shown: {
      host: at.name,
      pid,
      unit,
      isOwn,
      program,
      home,
      variables: names,
      oldStarter,
      undo: undo.map(quoteAll).join('; '),
    },
  }
}

/** Without --home a node uses a directory below its user's home, most often one with its own name. */
const defaultHome = (homes: readonly string[], program: string) =>
  homes.length === 1 ? homes[0] : homes.find((home) => home.endsWith(`/.${posix.basename(program)}`))

const newUnit = (start: readonly string[]) => `[Unit]
Description=ev-node sequencer
Wants=network-online.target
After=network-online.target

[Service]
${start.filter((line) => line !== 'ExecStart=').join('\n')}
Restart=always
RestartSec=1s
TimeoutStopSec=40s

[Install]
WantedBy=multi-user.target`
