// evha reads in an evnode.yaml what the node reads, and changes nothing else than it means to.
import { spawnSync } from 'node:child_process'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { withLibraries } from '../../src/base/shell-files.ts'
import { mergeConfig, readConfig } from '../../src/evnode/config/config.ts'
import { settingText, typedWord } from '../../src/evnode/config/scalar.ts'
import { configValues, withValuesOf } from '../../src/evnode/config/text.ts'
import { someChanges, spelledFiles, texts } from './spellings.ts'

const seed = 100
const settingsIn = (text: string) => new Map([...configValues(text)].filter(([key]) => !key.startsWith('x-')))

test.each(texts)('the namespace %s is %j for the node, also after a migration', (written, read) => {
  const before = `da:\n    data_namespace:   ${written}  # ours\n`
  expect(readConfig(before).daDataNamespace).toBe(read)
  expect(mergeConfig(before, { 'da.data_namespace': read, 'raft.enable': true })).toEqual({
    text: `${before}raft:\n  enable: true\n`,
    diff: ['raft.enable: (absent) -> true'],
  })
})

test('in any spelling a file has the values of the node, and a change moves no other', () => {
  fc.assert(
    fc.property(spelledFiles, someChanges, ({ text, values }, changes) => {
      expect(settingsIn(text)).toEqual(values)
      const { text: after } = mergeConfig(text, changes)
      expect(settingsIn(after)).toEqual(new Map([...values, ...Object.entries(changes)]))
      const untouched = text.split('\n').filter((line) => /^x-|^#|block_time: \S+\s*$/.test(line))
      expect(after.split('\n').map((line) => line.trimEnd())).toEqual(
        expect.arrayContaining(untouched.map((line) => line.trimEnd())),
      )
    }),
    { seed, numRuns: 200 },
  )
})

const onHost = (text: string) => {
  const program = withLibraries('. config-values.sh\nconfig_values')
  const { stdout } = spawnSync('sh', ['-c', program], {
    input: text,
    encoding: 'utf8',
    env: { ...process.env, LC_ALL: 'C' },
  })
  return new Map([...stdout.matchAll(/^(\S+) (.*)$/gm)].map(([, key = '', value = '']) => [key, value]))
}

test('the guard and the fence of a member find the same values', () => {
  fc.assert(
    fc.property(spelledFiles, ({ text, values }) => {
      const found = onHost(text)
      for (const key of ['node.block_time', 'raft.peers', 'da.auth_token']) {
        const [one, wanted] = [found.get(key), values.get(key)]
        // They print a number as it is written, and read no escape.
        const readings =
          one === undefined ? [one] : [one.replace('\\u00e9', 'é'), settingText(typedWord(one) ?? '', 'text')]
        expect(readings, key).toContain(wanted)
      }
    }),
    { seed, numRuns: 60 },
  )
})

test('a file that was made to keep root busy is left early', () => {
  expect(onHost('z: 1\na: &a {<<: [*a, *a], b: *a, c: *a}\n').get('z')).toBe('1')
  expect(onHost(`a: 1\nb: ${'['.repeat(500_000)}`).get('a')).toBe('1')
})

test.each([
  [
    'a dotted key',
    'raft.enable: false\nraft:\n  enable: false\n',
    'raft.enable: true\nraft:\n  enable: true\n',
  ],
  [
    'a merge key',
    'x: &x {enable: no}\nraft:\n  <<: *x\n',
    'x: &x {enable: no}\nraft:\n  <<: *x\n  enable: true\n',
  ],
  ['an alias', 'x: &x false\nraft:\n  enable: *x # off\n', 'x: &x false\nraft:\n  enable: true # off\n'],
  ['a second document', 'db_path: data\n---\n', 'db_path: data\nraft:\n  enable: true\n---\n'],
  [
    'Windows',
    '\ufeffraft: # ours\r\n\r\nlog: {}\r\n',
    '\ufeffraft: # ours\r\n  enable: true\r\n\r\nlog: {}\r\n',
  ],
  ['JSON', '{\n\t"raft": {"enable": false}\n}\n', '{\n\t"raft": {"enable": true}\n}\n'],
  ['nothing but a comment', '# empty\n', '# empty\nraft:\n  enable: true\n'],
])('a change in a file with %s', (_, before, after) => {
  expect(mergeConfig(before, { 'raft.enable': true }).text).toBe(after)
})

test('a change that an alias would carry to another setting is refused with its line', () => {
  const shared = 'da:\n  address: x\n  namespace: &ns ours\n  data_namespace: *ns\n'
  expect(mergeConfig(shared, { 'da.namespace': 'ours' }).text).toBe(shared)
  expect(() => mergeConfig(shared, { 'da.namespace': 'other' })).toThrow(
    'line 3: da.data_namespace would change with it',
  )
})

test.each([
  ['raft.trailing_logs', '-2', '18446744073709551614'],
  ['raft.trailing_logs', '1e19', '10000000000000000000'],
  ['raft.trailing_logs', '"-1"', '-1'],
  ['db_compactors', '-1', '-1'],
  ['db_compactors', '-1.5', '-1'],
  ['db_compactors', '18446744073709551615', '-1'],
])('%s: %s is read as %s', (key, written, read) => {
  expect(configValues(`${key}: ${written}\n`).get(key)).toBe(read)
})

test('a limit of -1 pending blocks is never reached', () => {
  expect(readConfig('node.max_pending_headers_and_data: -1\n').maxPending).toBe(Number.MAX_SAFE_INTEGER)
})

test('a rollback carries an edit with the value that the node reads', () => {
  const old = 'da:\n  namespace: 0x1234567890abcdef\n  data_namespace: a\n'
  expect(withValuesOf(old, 'da.data_namespace: 0123\n', ['da.data_namespace'])).toBe(
    old.replace(': a', ': "83"'),
  )
})

test.each([
  ['a tab on an empty line', '\t'],
  ['a control character', '# \u0001'],
  ['a comment that is not UTF-8', '# caf\ufffd'],
  ['a line separator of Unicode', '# a\u2028raft.enable: false'],
  ['a key in two cases', 'DB_PATH: other'],
  ['a key twice', 'db_path: other'],
  ['an escaped slash', 'x: "http:\\/\\/secret"'],
  ['an open quote', 'x: "secret\\"\ny: "1"'],
  ['a question mark between braces', 'x: {a: http://a?secret}'],
  ['a tag', 'x: !!binary c2VjcmV0'],
  ['a dot in an anchor', 'x: &a.b secret'],
  ['an alias without an anchor', 'x: *secret'],
  ['an alias of itself', 'x: &x {y: *x}'],
  ['a section that is a word', 'da: secret'],
  ['a negative fraction in a setting without a sign', 'raft.trailing_logs: -1.5'],
  ['a number beyond 64 bits', 'db_compactors: 1e19'],
  ['an endless count', 'da.mempool_ttl: .inf'],
])('%s is refused with its line, and without its value', (_, line) => {
  expect(() => readConfig(`db_path: data\n${line}\n`)).toThrow(
    /^evnode.yaml cannot be read: line 2: (?!.*secret)/,
  )
})
