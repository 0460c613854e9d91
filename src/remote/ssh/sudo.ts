import { reads } from '../../base/command.ts'
import { Secret } from '../../base/secret.ts'
import { runLocal } from '../local.ts'
import { loginText } from '../process-group.ts'
import { askedOnce } from './asked-once.ts'
import type { Link } from './link.ts'
import { refused, SudoRefusal } from './refusals.ts'
import { execAs, outputOf } from './session.ts'
import type { PassphraseOf, SshTarget } from './target.ts'

/** A person may have to unlock a password manager first. */
const askpassTimeoutMs = 120_000

/** sudo's own convention for a program that prints the password; here it runs on the workstation. */
const byAskpass: PassphraseOf = async (question, fits) => {
  const argv = [process.env['SUDO_ASKPASS'] ?? '', question] as const
  const asked = await runLocal(
    reads('ask for the password', argv, { timeoutMs: askpassTimeoutMs, sensitive: true }),
  )
  if (asked.kind !== 'finished' || asked.exitCode !== 0) return null
  const password = new Secret(asked.stdout.replace(/\r?\n.*/s, ''))
  return (await fits(password)) ? password : null
}

/** The password that sudo wants from this login; true when it wants none, or nobody can give one. */
export async function sudoPassword(target: SshTarget, link: Link, timeoutMs: number): Promise<Secret | true> {
  const ask = process.env['SUDO_ASKPASS'] ? askedOnce(byAskpass) : target.passphraseOf
  if (ask === undefined) return true
  // A password that the operator has just given to sudo elsewhere may still count, but not for long.
  const plain = await outputOf(await link.exec(loginText(['true'], '-n -k')), timeoutMs)
  if (plain?.code === 0) return true
  const wrong: Secret[] = []
  let right: Secret | undefined
  const fits = async (password: Secret) => {
    if (password === right) return true
    // Each wrong attempt counts towards a locked account, and a program may give the same answer to both questions.
    if (wrong.some((one) => one.reveal().equals(password.reveal()))) return false
    if ((await outputOf(await execAs(link, ['true'], password), timeoutMs))?.code === 0) right = password
    else wrong.push(password)
    return password === right
  }
  for (const question of [
    `sudo password of ${target.user}`,
    `sudo password of ${target.user} on ${target.name}`,
  ]) {
    const password = await ask(question, fits)
    if (password === null) break
    if (await fits(password)) return password
  }
  if (wrong.length === 0) return true
  throw new SudoRefusal(
    refused(
      target,
      `sudo refuses to run commands for ${target.user} with that password`,
      `try on the host: sudo -k true; then type the command again`,
    ),
  )
}
