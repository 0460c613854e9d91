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
  ['is in a broken file', 'services:\n  node: { image: evm\n'],
])('no text is made for a service that %s', (_, text) => {
  expect(withVolume(text, 'node', added)).toBeNull()
})

test('Compose reads a dollar sign in the path as text', () => {
  expect(volumesIn(withVolume('services:\n  node: {}\n', 'node', './a:/$HOME'))).toEqual([['./a:/$$HOME']])
})
