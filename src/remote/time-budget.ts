import { EvhaError } from '../base/errors.ts'
import { limits } from '../base/limits.ts'
import { duration } from '../base/time-words.ts'
import type { Remote } from './remote.ts'

/**
 * Each command has a limit, but behind a choked link a hundred of them still take a quarter of an hour. This remote
 * gives its host up once it has waited `budgetMs` for it. A command with a longer limit is slow by its nature, and does
 * not count. For questions only, because a command that is given up may still run.
 */
export function withTimeBudget(remote: Remote, budgetMs: number): Remote {
  let [waiting, sinceMs, leftMs] = [0, 0, budgetMs]
  let timer: NodeJS.Timeout | undefined
  const spent = new AbortController()
  const tooSlow = new Promise<never>((_, reject) =>
    spent.signal.addEventListener('abort', () =>
      reject(
        new EvhaError({
          kind: 'unreachable',
          message: `${remote.name} answers so slowly that evha has stopped asking it after ${duration(budgetMs)}`,
          changedAnything: 'no',
          retryable: true,
          hint: `inspect the load, the disk and the network of ${remote.name}, then type the command again`,
        }),
      ),
    ),
  )
  tooSlow.catch(() => undefined)
  const unlessSpent = <T>(work: () => Promise<T>) =>
    spent.signal.aborted ? tooSlow : Promise.race([tooSlow, work()])
  function counted<T>(work: () => Promise<T>): Promise<T> {
    if (waiting++ === 0) [sinceMs, timer] = [Date.now(), setTimeout(() => spent.abort(), leftMs)]
    return unlessSpent(work).finally(() => {
      if (--waiting > 0) return
      clearTimeout(timer)
      leftMs -= Date.now() - sinceMs
    })
  }
  return {
    name: remote.name,
    login: remote.login,
    run: (command, signal) =>
      (command.timeoutMs > limits.commandTimeoutMs ? unlessSpent : counted)(() =>
        remote.run(command, AbortSignal.any([spent.signal, ...(signal ? [signal] : [])])),
      ),
    tunnel: (to) => unlessSpent(() => remote.tunnel(to)),
    stream: (command, signal) => remote.stream(command, signal),
    send: (file, path, signal) => remote.send(file, path, signal),
    sshd: () => remote.sshd(),
    ready: (commands) => remote.ready(commands),
    close: () => remote.close(),
  }
}
