import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { EvhaError, failureOf, rethrowUnless } from '../../../base/errors.ts'
import { quoteAll } from '../../../base/quote.ts'
import type { InitResult } from '../../../operate/init/init.ts'
import type { InitOptions } from '../../../operate/init/init-draft.ts'
import { InContainer, StartedOtherwise } from '../../../operate/init/init-source.ts'
import type { TerminalSettings } from '../../../ui/terminal/approver.ts'
import { askPlainly } from '../../../ui/terminal/line.ts'
import { withHostKeys } from '../../host-keys.ts'
import { talk } from '../../output.ts'

/**
 * Inspects the hosts without losing the operator's answers after a failure. If a host accepts none of ssh's keys, a
 * terminal asks for another one. If the sequencer runs in a container, evha offers to put it under a unit. Any other
 * failure ends with a command that has all the answers.
 */
export async function inspectedHosts(
  options: InitOptions,
  out: string,
  terminal: TerminalSettings,
  look: (options: InitOptions) => Promise<InitResult>,
  attach: (options: InitOptions, why: InContainer | StartedOtherwise) => Promise<string | null>,
): Promise<InitResult> {
  let asked = options
  const attached = new Set<string>()
  for (;;) {
    try {
      return await withHostKeys(terminal, () => look(asked))
    } catch (thrown) {
      rethrowUnless(thrown)
      const host = thrown instanceof StartedOtherwise ? thrown.host : asked.source
      const mayAttach =
        !attached.has(host) && (thrown instanceof InContainer || thrown instanceof StartedOtherwise)
      const unit = mayAttach ? await attach(asked, thrown) : null
      if (unit !== null) {
        attached.add(host)
        if (host === asked.source) asked = { ...asked, unit }
        continue
      }
      const key = thrown.kind === 'refused' ? await anotherKey(thrown, terminal) : null
      if (key === null) throw withCommand(thrown, commandOf(asked, out))
      asked = { ...asked, identityFile: key }
    }
  }
}

async function anotherKey(refusal: EvhaError, terminal: TerminalSettings): Promise<string | null> {
  const { message, hint } = failureOf(refusal)
  talk([`  ${message}`, `  ${hint}`])
  const typed = await askPlainly(terminal, 'the key file to log in with (Enter quits)')
  if (typed === null || typed === '') return null
  return typed.startsWith('~/') ? join(homedir(), typed.slice(2)) : resolve(typed)
}

/** The same failure with a command that has all the answers. */
export function withCommand(failure: unknown, command: string): unknown {
  if (!(failure instanceof EvhaError)) return failure
  const hint = `${failure.hint}\n  with all your answers: ${command}`
  return new EvhaError({ ...failureOf(failure), hint }, { cause: failure })
}

export const given = (flag: string, value: string | number | undefined) =>
  value === undefined ? [] : [flag, String(value)]

/** The operator's options and answers as one command. */
export function commandOf(options: InitOptions, out: string): string {
  const { source, peers, unit, db, raftPort, identityFile, knownHostsFile } = options
  return quoteAll([
    'evha',
    'init',
    ...given('--source', source),
    ...peers.flatMap((peer) => given('--peer', peer)),
    ...given('--out', out),
    ...given('--proxy', options.proxy),
    ...given('--unit', unit),
    ...given('--db', db),
    ...given('--raft-port', raftPort),
    ...given('--identity', identityFile),
    ...given('--known-hosts', knownHostsFile),
  ])
}
