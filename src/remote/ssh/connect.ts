import { advisedFailureOf, EvhaError } from '../../base/errors.ts'
import type { Secret } from '../../base/secret.ts'
import { dial } from './dial.ts'
import { ChannelRefused, type Link } from './link.ts'
import { dialOwn, type OwnLogin } from './own/own-ssh.ts'
import { commandRefused, NoCommonAlgorithm, refused, SlowAgent, unreachable } from './refusals.ts'
import { type AsRoot, outputOf } from './session.ts'
import { severalLinks } from './several-links.ts'
import { sudoPassword } from './sudo.ts'
import type { HostLimits, SshTarget } from './target.ts'
import { openTunnel, tunnelSessionsMax } from './tunnel.ts'

/** A link, and whether its commands need sudo. */
export interface Connected {
  readonly link: Link
  readonly asRoot: AsRoot
  /** Present when the operator's own ssh holds the connection. */
  readonly own?: Omit<OwnLogin, 'link'>
}

/** Sessions for killing commands, beside those of ordinary commands. */
export const killersMax = 2

export interface Dialling {
  /** The last connection to this host; the new one is made in the same way. */
  readonly before: Connected | undefined
  /** Whether the operator may be asked for anything now. */
  mayAsk(): boolean
}

/** Logs in through any jump hosts, and finds out whether commands need sudo. */
export async function connect(target: SshTarget, limits: HostLimits, dialling: Dialling): Promise<Connected> {
  const first = await logIn(target, limits, dialling.before, dialling.mayAsk)
  const another = async () => (await logIn(target, limits, first, dialling.mayAsk)).link
  const link = severalLinks(first.link, limits.sessionsPerHostMax + killersMax + tunnelSessionsMax, another)
  try {
    return { ...first, link, asRoot: await needsSudo(target, limits, link, dialling.before?.asRoot) }
  } catch (error) {
    link.destroy()
    throw error
  }
}

type LoggedIn = Omit<Connected, 'asRoot'>

/** With ssh2, and with the operator's own ssh where ssh2 cannot. */
async function logIn(
  target: SshTarget,
  limits: HostLimits,
  before: LoggedIn | undefined,
  mayAsk: () => boolean,
): Promise<LoggedIn> {
  const withOwn = async (waitsForTouch = false): Promise<LoggedIn> => {
    const asks = before === undefined || (before.own?.needsPerson === true && mayAsk())
    if (!asks && before?.own?.needsPerson === true)
      throw unreachable(
        target,
        'its login asks for your input, and evha does not wait for input while the chain is down',
      )
    const { link, ...own } = await dialOwn(target, limits, asks)
    return {
      link,
      own: { ...own, needsPerson: own.needsPerson || waitsForTouch || before?.own?.needsPerson === true },
    }
  }
  if (target.own?.isNeeded === true || before?.own !== undefined) return withOwn()
  try {
    return { link: await dialThrough(target, limits) }
  } catch (error) {
    const isRefusal = error instanceof EvhaError && ['refused', 'hostKey'].includes(error.kind)
    if (!isRefusal || target.own === undefined || before !== undefined) throw error
    return withOwn(error instanceof SlowAgent).catch((second: unknown) => {
      // ssh2's error names each key and the line for known_hosts, so it stays unless ssh got further.
      const gotFurther =
        second instanceof EvhaError &&
        second.kind !== 'unreachable' &&
        (second.kind !== error.kind || error instanceof NoCommonAlgorithm)
      throw gotFurther ? second : error
    })
  }
}

/** Each jump host has its own connection, host key check and keepalive. */
async function dialThrough(target: SshTarget, limits: HostLimits): Promise<Link> {
  if (target.through === undefined) return dial(target, limits)
  const hop = await dialThrough(target.through, limits)
  try {
    const sock = await openTunnel(target.through, hop, target, limits).catch((error: unknown) => {
      // When a jump host fails, the target counts as unreachable.
      throw error instanceof EvhaError
        ? new EvhaError({ ...advisedFailureOf(error), kind: 'unreachable' }, { cause: error })
        : error
    })
    const link = await dial(target, limits, sock)
    void link.lost.then(() => hop.end())
    return link
  } catch (error) {
    hop.destroy()
    throw error
  }
}

async function needsSudo(
  target: SshTarget,
  limits: HostLimits,
  link: Link,
  before?: AsRoot,
): Promise<boolean | Secret> {
  if (target.sudo !== undefined) return target.sudo
  try {
    const [startedAt, patienceMs] = [performance.now(), limits.pace.patienceMs(limits.connectTimeoutMs)]
    const answer = await outputOf(await link.exec('id -u'), patienceMs)
    if (answer === undefined) throw unreachable(target, 'its login shell does not answer')
    limits.pace.opened(performance.now() - startedAt)
    const uid = /^(\d+)\n$/.exec(answer.stdout)?.[1]
    if (uid !== undefined) return uid !== '0' && (before || (await sudoPassword(target, link, patienceMs)))
    if (!/\d+\n$/.test(answer.stdout))
      throw commandRefused(target, false, `${answer.stdout}\n${answer.stderr}`)
    throw refused(
      target,
      `its login shell prints text before every command (${JSON.stringify(answer.stdout.slice(0, 80))})`,
      `on the host, make the shell start-up files of ${target.user} silent for shells without a terminal`,
    )
  } catch (error) {
    if (error instanceof EvhaError) throw error
    if (error instanceof ChannelRefused) throw commandRefused(target, false, error.message)
    throw unreachable(target, 'the connection was lost right after the login', error)
  }
}

/** Says goodbye, and closes the link when there is no answer within 2 s. */
export async function endLink(link: Link): Promise<void> {
  if (!link.alive) return
  link.end()
  const timer = setTimeout(() => link.destroy(), 2_000)
  await link.lost
  clearTimeout(timer)
}
