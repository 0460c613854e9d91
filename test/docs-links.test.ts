// Every link of a page, and every heading of node.md that a comment names, must exist.
import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { filesBelow } from './documented.ts'

const root = resolve(import.meta.dirname, '..')
const pages = [
  'README.md',
  'ARCHITECTURE.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  ...filesBelow('docs', '.md'),
]

const proseOf = (path: string): string => readFileSync(path, 'utf8').replace(/^```[\s\S]*?^```/gm, '')

/** The anchor of a heading in rendered Markdown. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replaceAll(' ', '-')

const headingsIn = (path: string): string[] =>
  [...proseOf(path).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => heading)

const anchorsIn = (path: string): string[] => headingsIn(path).map(anchorOf)

test('every link between pages has a target', () => {
  const wrong: string[] = []
  for (const page of pages) {
    const links = [...proseOf(join(root, page)).matchAll(/\]\(([^)\s]+)\)/g)].map(([, to = '']) => to)
    for (const link of links.filter((to) => !/^[a-z]+:/.test(to))) {
      const [file = '', anchor] = link.split('#')
      const path = file === '' ? join(root, page) : join(root, dirname(page), file)
      const isThere =
        existsSync(path) &&
        (anchor === undefined || (statSync(path).isFile() && anchorsIn(path).includes(anchor)))
      if (!isThere) wrong.push(`${page}: ${link}`)
    }
  }
  expect(wrong).toEqual([])
})

const sources = ['src', 'lab', 'test'].flatMap((top) => filesBelow(top, '.ts'))

test('every heading of docs/dev/node.md that a comment names exists', () => {
  const headings = headingsIn(join(root, 'docs', 'dev', 'node.md'))
  const named = sources.flatMap((file) =>
    [...readFileSync(join(root, file), 'utf8').matchAll(/(?<![\w-])node\.md: ([^);\n]+)/g)]
      .flatMap(([, list = '']) => list.split(', '))
      .map((heading) => ({ file, heading })),
  )
  expect(named.length).toBeGreaterThan(100)
  expect(named.filter(({ heading }) => !headings.includes(heading))).toEqual([])
})

test('every page that evha prints, or that a comment names, exists', () => {
  const files = [...sources, ...filesBelow('runbooks', '.yaml')]
  const named = files.flatMap((file) => [
    ...readFileSync(join(root, file), 'utf8').matchAll(/(docs\/[a-z/-]+\.md)(?:#([\w-]+))?/g),
  ])
  expect(named.length).toBeGreaterThan(30)
  const isThere = ([, page = '', anchor]: RegExpMatchArray) =>
    existsSync(join(root, page)) && (anchor === undefined || anchorsIn(join(root, page)).includes(anchor))
  expect(named.filter((one) => !isThere(one)).map(([link]) => link)).toEqual([])
})

test('no page of the manual keeps a diary', () => {
  for (const page of pages.filter((one) => dirname(one) === 'docs')) {
    const text = readFileSync(join(root, page), 'utf8')
    expect(text.match(/\.test\.ts|\(seen\)|20\d\d-\d\d-\d\d|\bgoal\b/g), page).toBeNull()
  }
})
