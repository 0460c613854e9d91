import type { RanCommands } from '../../run/report/commands-of.ts'
import { counted, duration } from '../figures.ts'
import type { CommandEnd, CommandGroup, Commands, ShownCommand } from './command-groups.ts'
import { type Html, html, nothing } from './html.ts'

/** Every command, step by step, followed by the shared scripts. */
export function commandsSection({ groups, scripts }: Commands, ran: RanCommands): Html {
  const mutating = ran.commands.filter((command) => command.mutates).length
  return html`<h2>Commands on the hosts</h2>
<p>${counted(ran.commands.length, 'command')}, ${mutating} of them changed something. Their input and output are not recorded; secrets are replaced by [redacted].</p>
${ran.missing === null ? nothing : html`<p class="banner bad">This list is incomplete: ${ran.missing}.</p>`}
${groups.map(group)}
${scripts.length === 0 ? nothing : html`<h3>The scripts that these commands run</h3>${scripts.map(script)}`}`
}

function group({ step, commands }: CommandGroup): Html {
  const title = step === null ? 'between two steps' : `${step.state}: ${step.says}`
  const many = step !== null && step.attempt > 1 ? `, attempt ${step.attempt}` : ''
  return html`<details><summary>${title}${many} (${commands.length})</summary><ul class="commands">${commands.map(command)}</ul></details>`
}

function command({ says, text, mutates, ends }: ShownCommand): Html {
  return html`<li>${says} ${mutates ? html`<span class="mutates">changes</span>` : html`<small>reads</small>`}<pre>${text}</pre>${ends.map((one) => end(one, mutates))}</li>`
}

/** A read-only command may answer with its exit code, which is no failure then. */
function end({ host, exit, durationMs, times }: CommandEnd, mutates: boolean): Html {
  const bad = exit !== 0 && (mutates || typeof exit === 'string')
  const took = `${times > 1 ? `${times} times, at most ` : ''}${duration(durationMs)}`
  return html`<small>${host}: <span class="${bad ? 'exit-bad' : 'exit'}">exit ${exit}</span>, ${took}. </small>`
}

function script(text: string, i: number): Html {
  return html`<details><summary>SCRIPT_${i + 1}</summary><pre>${text}</pre></details>`
}
