import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { writeOwn } from '../../src/cli/write-own.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { scratch } from '../host/locally.ts'

const example = readFileSync(join(import.meta.dirname, '..', '..', 'runbooks', 'single-to-ha.yaml'), 'utf8')

test.each(['utf8', 'utf16le'] as const)(
  'a file of 3 GB in %s is no runbook, and is not overwritten',
  (encoding) => {
    const path = join(scratch(), 'huge')
    writeFileSync(path, example, encoding)
    expect(loadRunbook(path).chain).toBe('my-chain')
    truncateSync(path, 3e9)
    expect(() => loadRunbook(path)).toThrow('is larger than 1 MiB: this is not a runbook')
    expect(() => writeOwn(path, 'a report', 'a mark')).toThrow('exists, but evha did not write it')
  },
)
