import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { keyAsidePath, putKeyBack, setKeyAside } from '../../../src/host/fence/key-aside.ts'
import { signerPath } from '../../../src/host/systemd/unit-files.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

function withKey() {
  const spec = nodeIn(scratch())
  const [key, aside] = [signerPath(spec), keyAsidePath(spec)]
  mkdirSync(dirname(key), { recursive: true })
  writeFileSync(key, 'the key', { mode: 0o600 })
  return { spec, key, aside }
}

test('the key is set aside and put back unchanged, each as often as requested', () => {
  const { spec, key, aside } = withKey()
  const { ino, mode } = statSync(key)
  for (let times = 0; times < 2; times++) {
    expect(locally(setKeyAside(spec)).code).toBe(0)
    expect([existsSync(key), readFileSync(aside, 'utf8')]).toEqual([false, 'the key'])
  }
  for (let times = 0; times < 2; times++) {
    expect(locally(putKeyBack(spec)).code).toBe(0)
    expect([readFileSync(key, 'utf8'), existsSync(aside)]).toEqual(['the key', false])
  }
  expect(statSync(key)).toMatchObject({ ino, mode })
})

test('with a KMS the genesis is set aside, and one that `init` has made meanwhile does not stay', () => {
  const { spec: ofFile, key } = withKey()
  const spec = { ...ofFile, kms: 'aws' }
  const genesis = key.replace('signer', 'genesis')
  writeFileSync(genesis, 'of the chain')
  locally(setKeyAside(spec))
  expect(existsSync(genesis)).toBe(false)
  writeFileSync(genesis, 'of another chain')
  expect(locally(putKeyBack(spec)).code).toBe(0)
  expect(readFileSync(genesis, 'utf8')).toBe('of the chain')
})

test('a key that a person has put in its place meanwhile stays there', () => {
  const { spec, key, aside } = withKey()
  locally(setKeyAside(spec))
  writeFileSync(key, 'the same key')
  expect(locally(putKeyBack(spec)).code).toBe(0)
  expect([readFileSync(key, 'utf8'), readFileSync(aside, 'utf8')]).toEqual(['the same key', 'the key'])
})

test('a key that a program has made in its place meanwhile never counts as the chain\u2019s', () => {
  const { spec, key, aside } = withKey()
  const [own, made] = ['{"priv_key":"a","pub_key":"b3du"}', '{"priv_key":"b","pub_key":"bWFkZQ=="}']
  writeFileSync(key, own)
  locally(setKeyAside(spec))
  writeFileSync(key, made)
  // A resumed run fences again.
  expect(locally(setKeyAside(spec)).code).toBe(0)
  expect([existsSync(key), readFileSync(aside, 'utf8')]).toEqual([false, own])
  writeFileSync(key, made)
  expect(locally(putKeyBack(spec)).code).toBe(0)
  expect([readFileSync(key, 'utf8'), existsSync(aside)]).toEqual([own, false])
  expect(readFileSync(`${key}.of-another-key`, 'utf8')).toBe(made)
})

test('a missing key is a failure, with the places where evha looked', () => {
  const { spec, key, aside } = withKey()
  rmSync(key)
  const { code, stderr } = locally(putKeyBack(spec))
  expect(code).toBe(1)
  expect(stderr).toContain(`the key is neither at ${key} nor at ${aside}`)
})
