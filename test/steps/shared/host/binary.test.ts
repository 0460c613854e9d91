import { chmodSync, chownSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { inspectBinary, readBinary } from '../../../../src/steps/shared/host/binary.ts'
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
