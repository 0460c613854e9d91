import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { eachLine } from '../../src/cli/commands/tools/log-file.ts'
import { readLogLine } from '../../src/evnode/log/line.ts'
import { scratch } from '../host/locally.ts'

test('a pasted log reads like the original', async () => {
  const [file, line] = [`${scratch()}/log`, '{"level":"info", "height":7,"message":"produced block"}']
  writeFileSync(file, `\uFEFF${line}\r${line.replaceAll(' ', '\u00a0')}\r\n${line}`)
  const read: unknown[] = []
  await eachLine(file, (one) => read.push(readLogLine(one)))
  expect(read).toEqual([line, line, line].map(readLogLine))
})
