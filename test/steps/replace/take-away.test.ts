import { mkdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Command } from '../../../src/base/command.ts'
import { ownDir } from '../../../src/host/files/made.ts'
import { runDirOn } from '../../../src/run/hold/run-lease.ts'
import type { ReplaceContext } from '../../../src/steps/replace/switch/sides.ts'
import { takeAway } from '../../../src/steps/replace/take-away.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

test('an abort is done when the new host has only a fresh copy of the journal, and not while it has the notes', async () => {
  const spec = nodeIn(scratch())
  const run = (command: Command) => {
    const { code, ...output } = locally(command)
    return Promise.resolve({ kind: 'finished', exitCode: code, ...output })
  }
  const context = {
    nodes: [{ spec, remote: { run } }],
    facts: { check: { comes: [spec.name] } },
  } as unknown as ReplaceContext
  mkdirSync(runDirOn(spec, 'run-1'), { recursive: true })
  expect(await takeAway.verify(context)).toMatchObject({ done: true })
  mkdirSync(ownDir(spec))
  expect(await takeAway.verify(context)).toEqual({
    done: false,
    why: 'node-1: the directory of evha is still there',
  })
})
