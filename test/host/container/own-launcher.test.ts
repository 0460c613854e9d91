import { expect, test } from 'vitest'
import { withOwnLauncher } from '../../../src/host/container/contained.ts'
import { heldUnit } from '../../../src/host/container/hold.ts'

test("a member's unit ends its own container, wherever the source has its launcher", () => {
  const unit = heldUnit('/opt/one/evm', ['start'])
  expect(withOwnLauncher(unit, { binary: '/opt/one/evm' })).toBe(unit)
  expect(withOwnLauncher(unit, { binary: '/opt/two/evm' }).match(/^ExecStopPost.*/gm)).toEqual([
    'ExecStopPost=/opt/two/evm evha-end',
  ])
})
