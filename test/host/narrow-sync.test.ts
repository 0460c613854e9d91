import { symlinkSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { changes, script } from '../../src/base/command.ts'
import { withTools } from './listed-here.ts'
import { locally, scratch } from './locally.ts'

test.each([
  ['sync 0.0.30', '-d -- one\n-f two\n'],
  ['sync (uutils coreutils) 0.2.2', '-d -- one\n-f two\n'],
  ['sync (GNU coreutils) 9.1', '-- one\n-f two\n'],
])('"%s" syncs one file, and not every disk', (version, calls) => {
  const bin = scratch()
  const program = `#!/bin/sh\nif [ "$1" = --version ]; then echo '${version}'; else echo "$*"; fi\n`
  writeFileSync(`${bin}/coreutils`, program, { mode: 0o755 })
  symlinkSync('coreutils', `${bin}/sync`)
  const syncs = changes('sync', script('sync -- "$1"\nsync -f "$2"', 'one', 'two'))
  expect(locally(withTools(syncs, bin)).stdout).toBe(calls)
})
