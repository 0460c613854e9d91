// What check says of the members' builds.
import { expect, test } from 'vitest'
import { askedFlags } from '../../src/evnode/version.ts'
import { type Changes, foundWith, on } from './snapshot.ts'

const noRecord = { 'settings.provedBuilds': [] }
const release = (name: string) => on('*', { 'settings.binary.version': `evolve version: ${name}` })

test.each<[string, readonly Changes[], readonly string[]]>([
  ['no record', [on('*', noRecord)], ['warns build-unproved every node']],
  [
    'the record of another build',
    [on('*', { 'settings.provedBuilds': ['aa'] })],
    ['warns build-unproved every node'],
  ],
  ['a new member without the record', [on(1, noRecord)], []],
  ['no guard to try', [on('*', { ...noRecord, 'settings.guard.silentMs': null })], []],
  ['the tested release', [release('v1.6.0-1-g74eccbac')], []],
  ['the next release', [release('v1.6.1')], ['warns binary-untested every node']],
  [
    'an old release without a stamp',
    [on('*', { 'settings.binary.knownFlags': askedFlags.slice(0, 3) })],
    ['warns binary-old every node'],
  ],
  ['a much later one', [release('v1.10.0')], ['warns binary-untested every node']],
])('%s', (_name, changes, found) => expect(foundWith(...changes)).toEqual(found))
