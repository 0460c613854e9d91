// Prints the snapshot of a running cluster in the form of healthy.json: node record.js RUNBOOK, after esbuild has bundled it
// into dist/cli. The paths of a lab's hosts become those of real ones, and no login is kept.
import { afterLogins, snapshotOf } from '../../src/operate/check/check.ts'
import { withoutRun } from '../../src/run/state/without-run.ts'
import { loadRunbook } from '../../src/runbook/load.ts'

const snapshot = await withoutRun(loadRunbook(process.argv[2] ?? ''), { ask: undefined }, (context) =>
  afterLogins(context, (loggedIn, logins) => snapshotOf(context, loggedIn, logins)),
)
const text = JSON.stringify(snapshot, (key, value: unknown) => {
  if (key === 'ssh') return { host: 'recorded' }
  if (key === 'tokenFile') return '/etc/ev-node/da-token'
  return key === 'listening' ? [] : value
})
process.stdout.write(`${text.replaceAll(/\/[^"]*\/lab\/hosts\/node-\d/g, '')}\n`)
