import { execFileSync } from 'node:child_process'
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { script } from '../../../src/base/command.ts'
import { leftBehindWords } from '../../../src/host/files/left-behind.ts'
import { moveRaftDirAside } from '../../../src/host/files/stamp.ts'
import { permitDropInPath, unitPath } from '../../../src/host/systemd/unit-files.ts'
import type { NodeSpec } from '../../../src/runbook/node-spec.ts'
import { aMomentLater, locally, nodeIn, scratch } from '../locally.ts'

const dataOf = ({ home }: NodeSpec) => `${home}/data`

/** A peer whose member was stopped by a rollback. */
function rolledBack(): NodeSpec {
  const spec = nodeIn(scratch())
  for (const path of [permitDropInPath(spec), unitPath(spec), `${dataOf(spec)}/testapp/000001.vlog`]) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, 'of evha')
  }
  mkdirSync(spec.raftDir, { recursive: true })
  expect(locally(moveRaftDirAside(spec, `${spec.paths.evha}/old/raft`)).code).toBe(0)
  aMomentLater()
  return spec
}

function leftOn(spec: NodeSpec): string[] {
  const text = '. left-behind.sh\nleft_behind "$@"'
  const argv = script(text, ...leftBehindWords(spec), dataOf(spec), unitPath(spec))
  const { code, stdout } = locally({ says: 'look', argv, mutates: false, timeoutMs: 10_000 })
  expect(code).toBe(0)
  return stdout.split('\n').filter(Boolean)
}

test('the files of a rollback are recognised as long as nobody changes them', () => {
  const spec = rolledBack()
  expect(leftOn(spec)).toEqual([`left ${dataOf(spec)}`, `left ${unitPath(spec)}`])
  writeFileSync(unitPath(spec), "the operator's")
  expect(leftOn(spec)).toEqual([`left ${dataOf(spec)}`])
})

test.each<[string, (spec: NodeSpec) => void]>([
  ['a node that somebody started on it', (spec) => writeFileSync(`${dataOf(spec)}/testapp/000001.vlog`, 'x')],
  [
    'other data in its place, with old times',
    (spec) => {
      const other = `${spec.home}/other`
      mkdirSync(other)
      writeFileSync(`${other}/000001.vlog`, 'x')
      execFileSync('touch', ['-d', '2020-02-02', `${other}/000001.vlog`, other])
      renameSync(dataOf(spec), `${spec.home}/aside`)
      renameSync(other, dataOf(spec))
    },
  ],
  ['a host without the fence of evha', (spec) => rmSync(permitDropInPath(spec))],
  ['a member that no rollback has stopped', (spec) => rmSync(`${spec.paths.evha}/old`, { recursive: true })],
])('the files of a rollback are not recognised with %s', (_what, change) => {
  const spec = rolledBack()
  change(spec)
  expect(leftOn(spec)).not.toContain(`left ${dataOf(spec)}`)
})
