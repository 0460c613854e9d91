/**
 * HAProxy's `tcp-check` rules that tell who makes the blocks (node.md: Health and role). A single sequencer has no page that
 * says so: it closes the connection when asked for its role, and writes a panic into its log. So the rules ask it only after
 * each start, and after that only whether it is alive. `isSingle` is a sample expression that is true in between.
 */

const get = (path: string, last = '') => `GET ${path} HTTP/1.1\\r\\nHost:\\ node\\r\\n${last}\\r\\n`
const close = 'Connection:\\ close\\r\\n'
const escaped = (request: string) => request.replaceAll(/(?<!\\) /g, '\\ ')
const roleUnless = (isSingle: string) => `%[${isSingle},iif(/health/live,/raft/node)]`

/** Passes for a node without Raft. */
export const singleCheck = (isSingle: string): readonly string[] => [
  `tcp-check send-lf ${escaped(get('/health/live') + get(roleUnless(isSingle), close))}`,
  'tcp-check expect string 200\\ OK',
  'tcp-check expect ! string is_leader',
]

const roleCheck = (isSingle: string, leads: boolean) => [
  `tcp-check send-lf ${escaped(get(roleUnless(isSingle), close))}`,
  `tcp-check expect rstring is_leader.:${leads}`,
]

/** Passes for a leader. Whether it can make a block is for the proxy's program to say. */
export const leaderCheck = (isSingle: string): readonly string[] => roleCheck(isSingle, true)

/** Passes for a member that does not lead, also while nobody leads. */
export const followerCheck = (isSingle: string): readonly string[] => roleCheck(isSingle, false)
