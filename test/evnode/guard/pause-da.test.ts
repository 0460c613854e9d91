// The packet rules that keep a producer from DA, on real connections.
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'

const mayFilter = spawnSync('unshare', ['--net', 'iptables-legacy', '-S']).status === 0
const pause = withLibraries(`. guard-filter.sh
. guard-pause-da.sh
choose_backend
nodePorts=$(list_da_connections)
keep_da_paused`)

test.skipIf(!mayFilter)(
  'a paused node hears no answer, and its requests are refused at once, until its process has ended',
  { timeout: 60_000 },
  () => {
    const play = [process.execPath, join(import.meta.dirname, 'connections-to-da.mjs'), pause]
    const printed = execFileSync(
      'unshare',
      ['--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', ...play],
      {
        encoding: 'utf8',
        timeout: 50_000,
      },
    )
    expect(JSON.parse(printed)).toEqual({
      nodeHas: '',
      daHas: ['before the pause', 'of another user'],
      // The kernel would send a request that was only dropped after the pause.
      refusals: ['ECONNRESET', 'ECONNREFUSED'],
      isLifted: true,
    })
  },
)
