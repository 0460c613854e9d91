import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { withVolume } from '../../src/evnode/with-volume.ts'

const added = './node-data:/root/.evm'
const volumesIn = (text: string | null) =>
  Object.values<{ volumes?: unknown }>(parse(text ?? '', { merge: true }).services).map(
    ({ volumes }) => volumes,
  )

test('the file keeps its comments, variables and quotes, and gets one line', () => {
  const text = `# mine\nservices:\n  node:\n    image: "evm:\${TAG}" # pinned\n    ports:\n      - "22:22"\n    volumes:\n      - data:/data\n`
  expect(withVolume(text, 'node', added)).toBe(`${text}      - ${added}\n`)
})

test.each([
  ['    volumes:\n    - a:/a # mine\n@\n', `    - ${added}\n`],
  ['    volumes:\n      - source: a\n        target: /a\n@', `      - ${added}\n`],
  ['    volumes: [ a:/a@ ]\n', `, ${added}`],
  ['    volumes: [@]\n', added],
  ['@', `    volumes: ["${added}"]\n`],
])('every other byte stays: %j', (volumes, put) => {
  const text = `services:\n  node:\n${volumes}    environment: {  HASH: 0x00${'Ab'.repeat(31)}, MODE: 0440 }\n`
  expect(withVolume(text.replace('@', ''), 'node', added)).toBe(text.replace('@', put))
  const windows = (lines: string) => lines.replaceAll('\n', '\r\n')
  expect(withVolume(windows(text.replace('@', '')), 'node', added)).toBe(windows(text.replace('@', put)))
})

test.each([
  ['no volumes', 'node: { image: evm }', [[added]]],
  ['an alias', 'node: { volumes: *list }\n  other: { volumes: *list }', [['a:/a', added], ['a:/a']]],
  ['a merge', 'node: { <<: *common }\n  other: { <<: *common }', [['a:/a', added], ['a:/a']]],
])('only the service gets the volume: %s', (_, services, volumes) => {
  const text = `x-common: &common\n  volumes: &list [a:/a]\nservices:\n  ${services}\n`
  expect(volumesIn(withVolume(text, 'node', added))).toEqual(volumes)
})

test.each([
  ['is not there', 'services:\n  other: {}\n'],
  ['is the pattern of another', 'services:\n  node: &node { image: evm }\n  other: { <<: *node }\n'],
  ['shares its volumes', 'services:\n  node: { volumes: &list [a:/a] }\n  other: { volumes: *list }\n'],
  ['has an alias without an anchor', 'services:\n  node: { volumes: *list }\n'],
  ['is extended', 'services:\n  node: {}\n  other: { extends: { service: node } }\n'],
  ['is extended in short', 'services:\n  node: {}\n  other: { extends: node }\n'],
  ['is in a broken file', 'services:\n  node: { image: evm\n'],
])('no text is made for a service that %s', (_, text) => {
  expect(withVolume(text, 'node', added)).toBeNull()
})

test('Compose reads a dollar sign in the path as text', () => {
  expect(volumesIn(withVolume('services:\n  node: {}\n', 'node', './a:/$HOME'))).toEqual([['./a:/$$HOME']])
})
