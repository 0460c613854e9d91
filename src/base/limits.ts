/** General limits: every wait, buffer and repetition has one. */
export const limits = {
  /** Captured bytes of one stream of one remote command; the rest is drained and dropped. */
  outputBytesMax: 4 * 1024 * 1024,
  /** Parallel SSH sessions on one host; sshd allows ten. */
  sessionsPerHostMax: 8,
  /** Until a host accepts a connection. Once it has, it gets three times as long for each answer. */
  connectTimeoutMs: 10_000,
  /**
   * Keepalive probes: their interval, and how many may stay unanswered. One interval later, after 5 s, evha
   * dials the host, and gives the link up unless the host accepts.
   */
  keepaliveIntervalMs: 900,
  keepaliveCountMax: 4,
  /** An ordinary remote command. */
  commandTimeoutMs: 20_000,
  /** One line of the journal. */
  journalLineBytesMax: 1024 * 1024,
} as const
