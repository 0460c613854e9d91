import type { Remote } from './remote.ts'

/** The members of a Remote that a wrapper passes on unchanged. */
export function untouched(
  remote: Remote,
): Pick<Remote, 'name' | 'tunnel' | 'sshd' | 'ready' | 'close' | 'login'> {
  return {
    name: remote.name,
    login: remote.login,
    tunnel: (to) => remote.tunnel(to),
    sshd: () => remote.sshd(),
    ready: (commands) => remote.ready(commands),
    close: () => remote.close(),
  }
}
