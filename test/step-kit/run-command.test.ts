import { expect, test } from 'vitest'
import { textOf } from '../../src/base/advice.ts'
import { mend, whyIn } from '../../src/step-kit/run-command.ts'
import type { Host } from '../../src/step-kit/step.ts'
import { nodeIn } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

const host: Host = { spec: nodeIn('/d'), remote: recording('node-1') }

test('the line with the reason is shown, not the last word of tar', () => {
  const full = `tar: ./testapp/000001.vlog: Cannot write: No space left on device
tar: Exiting with failure status due to previous errors
`
  expect(whyIn(full)).toBe('tar: ./testapp/000001.vlog: Cannot write: No space left on device')
  expect(whyIn('one\ntwo\n')).toBe('two')
  expect(whyIn('')).toBe('')
  expect(textOf(mend(whyIn(full), host))).toBe('make room on node-1: df -h')
})

test('a disk that cannot be written has its own cure; every other failure names the host', () => {
  expect(textOf(mend('mkdir: Read-only file system', host))).toContain('findmnt -O ro')
  expect(mend('Permission denied', host)).toBe('fix what the host reports')
})
