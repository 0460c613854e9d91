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

const askState =
  'POST /evnode.v1.StoreService/GetState HTTP/1.1\\r\\nHost: node\\r\\nContent-Type: application/json\\r\\nConnection: close\\r\\nContent-Length: 2\\r\\n\\r\\n{}'

/** The number with which the answer begins after this substitution; else 0. */
const numberBy = (substitution: string) =>
  `res.payload(0,0),bytes(0,1000),json,regsub(${substitution}),add(0)`

/** A member's variables: its height at the last check if it led then, and when that last rose. `hasRisen` is true for a while after that. */
export interface Rise {
  readonly led: string
  readonly rose: string
  readonly hasRisen: string
}

/**
 * Passes for a leader that makes blocks. The node calls itself ready for five block times only, which a busy leader of a fast chain
 * never meets: so a rise of its height counts too. A lazy one makes its block for a request, so there its role is enough. Role and
 * readiness come over one connection, and so from one process.
 */
export function leaderCheck(
  isSingle: string,
  isLazy: boolean,
  { led, rose, hasRisen }: Rise,
): readonly string[] {
  const leads = (before: string) => [
    `tcp-check send-lf ${escaped(before + get(roleUnless(isSingle), close))}`,
    'tcp-check expect rstring is_leader.:true',
  ]
  if (isLazy) return leads('')
  return [
    `tcp-check set-var(check.before) var(${led})`,
    `tcp-check set-var(${led}) int(0)`,
    'tcp-check connect default',
    ...leads(get('/health/ready')),
    `tcp-check set-var(check.unready) ${numberBy('^.*UNREADY.*,1')}`,
    'tcp-check connect default',
    `tcp-check send ${escaped(askState)}`,
    // This reads until the answer ends or the buffer is full: the test application's state root has no limit.
    'tcp-check expect ! string evha-reads-on',
    `tcp-check set-var(${led}) ${numberBy('^.*lastBlockHeight[^0-9]*,')}`,
    `tcp-check set-var(check.rises) var(${led}),sub(check.before),mul(check.before),bool`,
    `tcp-check set-var(${rose}) date(0,ms),sub(${rose}),mul(check.rises),add(${rose})`,
    `tcp-check expect string-lf %[${hasRisen},not,mul(check.unready),iif(evha-saw-no-block,HTTP)]`,
  ]
}

/** Passes for a member that does not lead, also while nobody leads. */
export const followerCheck = (isSingle: string): readonly string[] => [
  `tcp-check send-lf ${escaped(get(roleUnless(isSingle), close))}`,
  'tcp-check expect rstring is_leader.:false',
]
