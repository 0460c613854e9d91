// Files for evnode.yaml in many spellings, each with the values that the node reads in it. The node's own loader, of
// v1.2.3 and of v1.6.0, has confirmed these readings.

import fc from 'fast-check'

type Spelling = readonly [written: string, read: string]

export const texts: readonly Spelling[] = [
  ['plain-name', 'plain-name'],
  ['0x1234567890abcdef', '1311768467294899695'],
  ['0x1234567890abcdef12', '0x1234567890abcdef12'],
  [
    '0000000000000000000000000000000000000000000006465766e6574',
    '0000000000000000000000000000000000000000000006465766e6574',
  ],
  ['12345678901234567', '12345678901234567'],
  ['18446744073709551615', '18446744073709551615'],
  ['123456789012345678901234', '123456789012345690000000'],
  ['0123', '83'],
  ['089', '89'],
  ['0o17', '15'],
  ['0b11', '3'],
  ['0X1f', '31'],
  ['1_000', '1000'],
  ['+5', '5'],
  ['1e5', '100000'],
  ['1.50', '1.5'],
  ['.5e-7', '0.00000005'],
  ['-0.0', '-0'],
  ['.inf', '+Inf'],
  ['true', '1'],
  ['yes', 'yes'],
  ['"0123"', '0123'],
  ["'it''s'", "it's"],
  ['"a\\u00e9 #b"', 'aé #b'],
  ['!!str 0123', '0123'],
  ['""', ''],
]
const switches: readonly Spelling[] = [
  ['true', 'true'],
  ['False', 'false'],
  ['"T"', 'true'],
  ['2', 'true'],
  ['0', 'false'],
]
const wholes: readonly Spelling[] = [
  ['7', '7'],
  ['010', '8'],
  ['"0x10"', '16'],
  ['1_000', '1000'],
  ['1.9', '1'],
  ['-1', '18446744073709551615'],
  ['-0.5', '0'],
]
const durations: readonly Spelling[] = [
  ['2s', '2s'],
  ['"500ms"', '500ms'],
]
const lists: readonly Spelling[] = [
  ['[a, 010]', 'a,8'],
  ['[]', ''],
  ['"a,b"', 'a,b'],
]

const spellings: Readonly<Record<string, Readonly<Record<string, readonly Spelling[]>>>> = {
  da: {
    namespace: texts,
    data_namespace: texts,
    forced_inclusion_namespace: texts,
    auth_token: texts,
    signing_addresses: lists,
  },
  node: { aggregator: switches, block_time: durations, max_pending_headers_and_data: wholes },
  raft: { enable: switches, peers: texts, trailing_logs: wholes },
  p2p: { peers: texts },
}

const setting = (name: string, choices: readonly Spelling[]) =>
  fc.record({
    name: fc.constant(name),
    spelling: fc.constantFrom(...choices),
    key: fc.constantFrom(name, name, name.toUpperCase(), `"${name}"`),
    place: fc.constantFrom(
      'own',
      'own',
      'own',
      'absent',
      'empty',
      'dotted',
      'both',
      'merged',
      'alias',
      'below',
      'block',
    ),
    after: fc.constantFrom('', '', '  # why: "so"', '\n', '\n# a comment'),
  })

const section = (name: string) =>
  fc.record({
    name: fc.constant(name),
    key: fc.constantFrom(name, name, name.toUpperCase()),
    form: fc.constantFrom('block', 'block', 'block', 'braces', 'alias', 'merged'),
    indent: fc.constantFrom('  ', '    ', ' '),
    settings: fc.tuple(
      ...Object.entries(spellings[name] ?? {}).map(([key, choices]) => setting(key, choices)),
    ),
  })

type Section = ReturnType<typeof section> extends fc.Arbitrary<infer One> ? One : never

/** The lines of a section: those before all sections, and its own. */
function linesOf({ name, key, form, indent, settings }: Section, values: Map<string, string>) {
  const [before, top, own, merged]: [string[], string[], string[], string[]] = [[], [], [], []]
  for (const one of settings) {
    const [written, read] = one.spelling
    const [dotted, anchor] = [`${name}.${one.name}`, `${name}-${one.name}`]
    const isBlock = form !== 'braces'
    const add = (value: string) => own.push(`${one.key}:${value}${isBlock ? one.after : ''}`)
    if (one.place !== 'absent' && one.place !== 'empty') values.set(dotted, read)
    if (one.place === 'dotted' || one.place === 'both') top.push(`${dotted}: ${written}`)
    if (one.place === 'alias') before.push(`x-${anchor}: &${anchor} ${written}`)
    if (one.place === 'merged') merged.push(`${one.name}: ${written}`)
    else if (one.place === 'empty') add(' ')
    else if (one.place === 'both') add(' 0')
    else if (one.place === 'alias') add(` *${anchor} `)
    else if (one.place === 'below' && isBlock) add(`\n${indent}  ${written}`)
    else if (one.place === 'block' && isBlock && /^[\w,]+$/.test(read))
      own.push(`${one.key}: >-\n${indent}  ${read}`)
    else if (one.place !== 'absent' && one.place !== 'dotted') add(` ${written}`)
  }
  if (merged.length > 0) {
    before.push(`x-${name}-base: &${name}-base {${merged.join(', ')}}`)
    own.push(`<<: *${name}-base `)
  }
  const body = form === 'braces' ? ` {${own.join(', ')}}` : own.map((line) => `\n${indent}${line}`).join('')
  if (form === 'alias')
    return { before: [...before, `x-${name}: &${name}${body}`], top: [...top, `${key}: *${name}`] }
  return { before, top: [...top, `${key}:${body}`], isMerged: form === 'merged' }
}

export interface Spelled {
  readonly text: string
  readonly values: ReadonlyMap<string, string>
}

export const spelledFiles: fc.Arbitrary<Spelled> = fc
  .record({
    sections: fc.tuple(...Object.keys(spellings).map(section)),
    start: fc.constantFrom('', '', '---\n', '\ufeff', '# managed\n\n', '%YAML 1.1\n---\n'),
    end: fc.constantFrom('\n', '\n', '', '\n---\n', '\n...\n', '\n---\nraft:\n  enable: true\n'),
    newline: fc.constantFrom('\n', '\n', '\r\n'),
  })
  .map(({ sections, start, end, newline }) => {
    const values = new Map<string, string>()
    const all = sections.map((one) => linesOf(one, values))
    const merged = all.flatMap(({ top, isMerged }) => (isMerged ? top : []))
    const lines = [
      ...all.flatMap(({ before }) => before),
      ...all.flatMap(({ top, isMerged }) => (isMerged ? [] : top)),
      ...(merged.length === 0 ? [] : [['<<:', ...merged].join('\n').replaceAll('\n', '\n  ')]),
    ]
    return { text: `${start}${lines.join('\n')}${end}`.replaceAll('\n', newline), values }
  })

const anyText = fc.oneof(
  fc.constantFrom(...texts.flat(), '2024-01-02', 'a: b', ' a', '~', '<<'),
  fc.string(),
  fc.string({ unit: 'grapheme' }),
)

/** Changes like those of a migration, with values that tempt a writer to leave out quotes. */
export const someChanges = fc.record(
  {
    'raft.enable': fc.constantFrom('true', 'false'),
    'raft.peers': anyText,
    'raft.node_id': anyText,
    'raft.trailing_logs': fc.constant('18000'),
    'da.data_namespace': anyText,
    'da.signing_addresses': fc.constantFrom('', 'a', '0123,b'),
    'p2p.peers': anyText,
    'rpc.address': fc.constantFrom('[::]:7331', '10.0.0.1:7331'),
  },
  { requiredKeys: [] },
)
