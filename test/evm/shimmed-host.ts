import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { runLocal } from '../../src/remote/local.ts'
import type { Host } from '../../src/step-kit/step.ts'
import { nodeIn, scratch } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

/** Units are files: `UNIT.state` and `UNIT.ends`. `calls` has each start, stop and restart. */
const systemctl = `#!/bin/sh
cd "\${0%/*}/.."
[ "$1" != --quiet ] || shift
state=$(cat "$2.state" 2> /dev/null || echo inactive)
case $1 in
  show)
    echo "ActiveState=$state"
    case $3 in *NRestarts*) echo "NRestarts=$(cat "$2.ends" 2> /dev/null || echo 0)" ;; esac ;;
  is-active) [ "$state" = active ] ;;
  start | restart) echo "$*" >> calls; echo active > "$2.state" ;;
  stop) echo "$*" >> calls; echo inactive > "$2.state" ;;
esac
`

/** A host in a directory. It runs evha's real commands, with the programs below `bin` before the machine's own. */
export function shimmedHost() {
  const dir = scratch()
  const put = (files: Readonly<Record<string, string>>) => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(dir, name)), { recursive: true })
      writeFileSync(join(dir, name), text)
      if (name.startsWith('bin/')) chmodSync(join(dir, name), 0o755)
    }
  }
  put({ 'bin/systemctl': systemctl, 'bin/journalctl': `#!/bin/sh\ncat ${dir}/journal\n`, journal: '' })
  const path = `PATH=${dir}/bin:${process.env['PATH']}`
  const host: Host = {
    spec: { ...nodeIn(dir), name: 'node-3' },
    remote: {
      ...recording('node-3'),
      run: (command, signal) => runLocal({ ...command, argv: ['env', path, ...command.argv] }, signal),
      tunnel: async ({ host: address, port }) => connect(port, address),
    },
  }
  const read = (name: string) =>
    existsSync(join(dir, name)) ? readFileSync(join(dir, name), 'utf8').trim() : null
  return { dir, host, put, read }
}
