import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Command } from '../../../src/base/command.ts'
import { inspectEnvironment } from '../../../src/check/preflight/environment-files.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

/** Three hosts, each with its own `/env` below `root`. */
function contextIn(root: string): StepContext {
  const nodes = [1, 2, 3].map((k): Host => {
    const name = `node-${k}`
    mkdirSync(join(root, name))
    const remote = recording(name, (command) => {
      const argv = command.argv.map((word) => word.replace('/env/', `${root}/${name}/`))
      const ended = locally({ ...command, argv: argv as unknown as Command['argv'] })
      return { exitCode: ended.code, stdout: ended.stdout.replaceAll(`${root}/${name}/`, '/env/') }
    })
    return { spec: { ...nodeIn('/d'), name }, remote }
  })
  const [source, ...peers] = nodes
  return { nodes, source, peers } as unknown as StepContext
}

const unitWith = (...lines: string[]) => parseUnit(`[Service]\n${lines.join('\n')}\n`)

test('names are read, values stay on the host; a file that the source lacks blocks, and a different one on a peer warns', async () => {
  const root = scratch()
  const context = contextIn(root)
  const text = '# c\n; c\nA=hunter2\n export B="x=y"\nDB_PATH=/x\nno assignment\n'
  writeFileSync(join(root, 'node-1', 'must'), text)
  writeFileSync(join(root, 'node-1', 'may'), 'C=1\n')
  writeFileSync(join(root, 'node-2', 'must'), text)
  writeFileSync(join(root, 'node-3', 'may'), 'C=2\n')
  const unit = unitWith(
    'EnvironmentFile=/env/must',
    'EnvironmentFile=-/env/may',
    'EnvironmentFile=/env/gone',
    'EnvironmentFile=-/env/nowhere',
  )
  const { names, findings } = await inspectEnvironment(context, unit)
  expect(names).toEqual(['A', 'B', 'DB_PATH', 'C'])
  expect(findings.map(({ level, host, what }) => `${host} ${level}: ${what}`)).toEqual([
    'node-1 blocks: /env/gone is not there',
    'node-3 warns: /env/may differs from the one on node-1',
  ])
})

test('a pattern blocks; a unit without environment files asks no host', async () => {
  const context = contextIn(scratch())
  const pattern = await inspectEnvironment(context, unitWith('EnvironmentFile=/env/*.conf'))
  expect(pattern.findings).toMatchObject([{ level: 'blocks', host: 'node-1' }])
  const none = { names: [], findings: [] }
  const unasked = { nodes: context.nodes.map(({ spec }) => ({ spec })) } as unknown as StepContext
  expect(await inspectEnvironment(unasked, unitWith('ExecStart=/x'))).toEqual(none)
})
