// An operator who knows nothing, and types only what evha prints.

import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Hosts } from '../../hosts/hosts.ts'
import { confirm } from '../../site/site.ts'

export type Printed =
  { readonly evha: readonly string[] } | { readonly host: string; readonly command: string }

/** The first command of a fix. One in the middle of a sentence is for a case that the sentence names, so it does not count. */
export function commandIn(fix: string): Printed | null {
  const [, host, command] = /^on ([\w-]+): ((?:systemctl (?:re)?start|chown|chmod) [^;]+)/.exec(fix) ?? []
  if (host !== undefined && command !== undefined) return { host, command }
  const words = /(?:^|then:? )`?evha ([^;`,]+?)(?:[;`,]|\. |$)/.exec(fix)?.[1]?.split(' ')
  return words === undefined || (words[0] === 'check' && !words.includes('--fix')) ? null : { evha: words }
}

/** Runs evha, and keeps all that it has printed. */
export async function logged(hosts: Hosts, words: readonly string[]) {
  const ended = await hosts.start(...words).ended
  const entry = `${new Date().toISOString()} $ evha ${words.join(' ')}\n${ended.stderr}${ended.stdout}exit ${ended.code}\n\n`
  appendFileSync(join(hosts.stateDir, 'terminal.log'), entry)
  return ended
}

const followUpsMax = 2

/** Types a command, approves its gate, and goes on as a failed command says. Returns a line for each command. */
export async function typePrinted(
  hosts: Hosts,
  printed: Printed,
  gate = '',
  followUps = 0,
): Promise<string[]> {
  if ('host' in printed)
    return [`${printed.host}: ${printed.command} (${(await hosts.on(printed.host, printed.command)).code})`]
  const words = printed.evha.map((word) => (word === 'RUNBOOK' ? hosts.runbook : word))
  const [verb = ''] = words
  const approved = verb === 'resume' ? gate : verb
  const { code, stderr } = await logged(hosts, [
    ...words,
    ...(verb === 'check' ? ['--yes'] : confirm(hosts, approved)),
  ])
  const line = `evha ${printed.evha.join(' ').replace(hosts.runbook, 'RUNBOOK')} (${code})`
  const next =
    code === 0 || followUps >= followUpsMax ? null : commandIn(/^ *next: (.*)/m.exec(stderr)?.[1] ?? '')
  return [line, ...(next === null ? [] : await typePrinted(hosts, next, approved, followUps + 1))]
}
