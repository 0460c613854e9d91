let next = 2 + (process.pid % 200)

/** A loopback address for only one user in this process. */
export function ownAddress(): string {
  next += 1
  return `127.${10 + (process.pid % 100)}.0.${1 + (next % 250)}`
}
