import { expect, test } from 'vitest'
import { blocked, EvhaError, rethrowIfStopped, rethrowUnless } from '../src/base/errors.ts'

const refusal = blocked('refused', '')
const interruption = new EvhaError({ ...refusal, message: 'Ctrl-C', kind: 'interrupted' })
const defect = new TypeError('a defect')

test('a catch takes only the failures that it names, and never a defect', () => {
  expect(() => rethrowUnless(defect)).toThrow(defect)
  expect(() => rethrowUnless(refusal, 'failed', 'usage')).toThrow(refusal)
  expect(() => rethrowUnless(refusal, 'failed', 'blocked')).not.toThrow()
  expect(() => rethrowUnless(refusal)).not.toThrow()
})

test('a catch that goes on after any failure passes on a defect and Ctrl-C', () => {
  expect(() => rethrowIfStopped(defect)).toThrow(defect)
  expect(() => rethrowIfStopped(interruption)).toThrow(interruption)
  expect(() => rethrowIfStopped(refusal, AbortSignal.abort())).toThrow(refusal)
  expect(() => rethrowIfStopped(refusal, new AbortController().signal)).not.toThrow()
  expect(() => rethrowIfStopped(refusal)).not.toThrow()
})
