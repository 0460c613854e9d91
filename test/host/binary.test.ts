import { chmodSync, chownSync, lchownSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { inspectBinary, readBinary } from '../../src/host/binary.ts'
import { locally, scratch } from './locally.ts'

const nobody = 65_534

test.skipIf(process.getuid?.() !== 0)(
  "root runs another user's program as that user, and never as a launcher",
  () => {
    const dir = scratch()
    const program = `${dir}/node`
    chmodSync(dir, 0o755)
    writeFileSync(program, '#!/bin/sh\n# evha: a node in a container\necho "run by $(id -u)"\n', {
      mode: 0o755,
    })
    const asked = () => readBinary(locally(inspectBinary(program)).stdout)
    expect(asked()).toMatchObject({ version: 'run by 0', sha256: 'run by 0' })
    chownSync(program, nobody, nobody)
    expect(asked()).toMatchObject({
      version: `run by ${nobody}`,
      sha256: expect.stringMatching(/^[\da-f]{64}$/),
    })
  },
)

describe.skipIf(process.getuid?.() !== 0)('root never runs a program that another user could replace', () => {
  function program() {
    const dir = scratch()
    const file = `${dir}/bin/node`
    mkdirSync(`${dir}/bin`)
    for (const one of [dir, `${dir}/bin`]) chmodSync(one, 0o755)
    writeFileSync(file, '#!/bin/sh\n# evha: a node in a container\necho "run by $(id -u)"\n', { mode: 0o755 })
    return { dir, file }
  }
  const asked = (path: string) => readBinary(locally(inspectBinary(path)).stdout)
  const byNobody = { version: `run by ${nobody}`, sha256: expect.stringMatching(/^[\da-f]{64}$/) }

  test('when its owner may not execute it', () => {
    const { file } = program()
    chownSync(file, nobody, nobody)
    chmodSync(file, 0o655)
    expect(asked(file).version).toBe('evha could not run it as nobody: that user may not execute it')
  })

  test('when no user has its uid', () => {
    const { file } = program()
    chownSync(file, 54_321, 54_321)
    expect(asked(file)).toMatchObject(byNobody)
  })

  test("when it is root's, in a directory of that user", () => {
    const { dir, file } = program()
    chownSync(`${dir}/bin`, nobody, nobody)
    expect(asked(file)).toMatchObject(byNobody)
  })

  test('unless a unit has root run it as a launcher anyway', () => {
    const { dir, file } = program()
    chownSync(`${dir}/bin`, nobody, nobody)
    writeFileSync(`${dir}/node.service`, `[Service]\nExecStopPost=${file} evha-end\n`)
    const command = inspectBinary(file)
    const [shell, ...words] = command.argv
    const argv = [shell, ...words.map((word) => word.replaceAll('/etc/systemd/system', dir))] as const
    const seen = readBinary(locally({ ...command, argv }).stdout)
    expect(seen).toMatchObject({ version: 'run by 0', sha256: 'run by 0' })
  })

  test("when root's link leads through a link of that user", () => {
    const { dir } = program()
    symlinkSync('bin/node', `${dir}/second`)
    symlinkSync(`${dir}/second`, `${dir}/first`)
    expect(asked(`${dir}/first`).version).toBe('run by 0')
    lchownSync(`${dir}/second`, nobody, nobody)
    expect(asked(`${dir}/first`)).toMatchObject(byNobody)
  })
})
