import { ChannelRefused, type Link, type Session } from './link.ts'

/** Enough for `MaxSessions 1` would be more logins at once than sshd allows. */
const linksMax = 8

/**
 * One link that has `sessionsMax` sessions although sshd allows fewer on a connection. At the first refusal it makes all
 * connections that it will need, so that no login falls into a downtime. The loss of one is the loss of all.
 */
export function severalLinks(first: Link, sessionsMax: number, another: () => Promise<Link>): Link {
  const all = [{ link: first, used: 0 }]
  let allowed = Number.POSITIVE_INFINITY
  let growing: Promise<void> = Promise.resolve()
  void first.lost.then(() => {
    for (const { link } of all) link.end()
  })

  const grow = async () => {
    while (first.alive && all.length < Math.min(linksMax, Math.ceil(sessionsMax / allowed))) {
      const link = await another().catch(() => undefined)
      if (link === undefined) return
      all.push({ link, used: 0 })
      void link.lost.then(() => first.destroy())
      if (!first.alive) link.end()
    }
  }

  const exec = async (text: string): Promise<Session> => {
    const refusing = new Set<(typeof all)[number]>()
    for (;;) {
      const [one] = all.filter((other) => !refusing.has(other)).sort((a, b) => a.used - b.used)
      if (one === undefined) throw new ChannelRefused('all its sessions are in use')
      const before = one.used++
      try {
        const session = await one.link.exec(text)
        void session.closed.then(() => one.used--)
        return session
      } catch (error) {
        one.used--
        // A host that refuses the first session refuses it on any connection.
        if (!(error instanceof ChannelRefused) || (before === 0 && all.length === 1)) throw error
        refusing.add(one)
        if (before > 0) allowed = Math.min(allowed, before)
        growing = growing.then(grow)
        await growing
      }
    }
  }

  return {
    get alive() {
      return all.every(({ link }) => link.alive)
    },
    hostKey: first.hostKey,
    lost: first.lost,
    exec,
    forward: (host, port) => first.forward(host, port),
    end: () => first.end(),
    destroy: () => first.destroy(),
  }
}
