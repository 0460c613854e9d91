import { machine } from 'node:os'
import { expect, test } from 'vitest'
import { platformFindings } from '../../../../src/check/preflight/clients/client-platform.ts'
import type { CommonContext, Host } from '../../../../src/step-kit/step.ts'
import { locally, nodeIn } from '../../../host/locally.ts'
import { recording } from '../../../remote/recording.ts'

const context = { signal: new AbortController().signal } as CommonContext
const hostWith = (processor: string, libc: string): Host => ({
  spec: nodeIn('/d'),
  remote: recording('node', () => ({ stdout: `processor ${processor}\nlibc ${libc}\n` })),
})
const from = hostWith('x86_64', 'glibc 2.36')

test.each([
  ['x86_64', 'glibc 2.41', false, []],
  ['x86_64', 'glibc 2.9', false, ['warns']],
  ['x86_64', '', false, ['warns']],
  ['x86_64', 'glibc 2.31', true, []],
  ['aarch64', 'glibc 2.36', false, ['blocks']],
  ['aarch64', 'glibc 2.36', true, ['blocks']],
])(
  'a client of x86_64 with glibc 2.36, for %s with "%s" (an image: %s)',
  async (processor, libc, isImage, levels) => {
    const found = await platformFindings(context, { from, host: hostWith(processor, libc) }, isImage)
    expect(found.map(({ level }) => level)).toEqual(levels)
  },
)

test("the command reads this machine's processor", async () => {
  const here = {
    spec: nodeIn('/d'),
    remote: recording('here', (command) => ({ stdout: locally(command).stdout })),
  }
  const [found] = await platformFindings(context, { from: hostWith('vax', ''), host: here }, false)
  expect(found?.what).toContain(`its processor is ${machine()},`)
})
