// A shell file cannot import, so it repeats a constant below a comment such as `# storeIsLocked in store.ts`.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const src = join(import.meta.dirname, '..', 'src')
const paths = readdirSync(src, { recursive: true, encoding: 'utf8' })
const textOf = (path: string) => readFileSync(join(src, path), 'utf8')
const modules = paths.filter((path) => path.endsWith('.ts')).map((path) => ({ path, text: textOf(path) }))

const repeated = paths
  .filter((path) => path.endsWith('.sh'))
  .flatMap((path) =>
    [...textOf(path).matchAll(/^ *# (\w+)(?:\.(\w+))? in ([\w-]+\.ts)\n(.*)/gm)].map(
      ([, name = '', member, file = '', line = '']) => ({ path, name, member, file, line }),
    ),
  )

const asWords = (text: string) => ` ${text.replace(/[=;']/g, ' ')} `

test('each constant that a shell file repeats has the value of its module', async () => {
  expect(repeated.length).toBeGreaterThan(10)
  for (const { path, name, member, file, line } of repeated) {
    const place = `${path}: ${name} in ${file}`
    const home = modules.find((one) => one.path.endsWith(`/${file}`) && one.text.includes(`const ${name} `))
    if (home === undefined) throw new Error(`${place} does not exist`)
    const unexported = new RegExp(`^const ${name} = (\\d+)$`, 'm').exec(home.text)?.[1]
    const constant = unexported ?? (await import(join(src, home.path)))[name]
    const value = [member === undefined ? constant : constant[member]].flat().join(' ')
    expect(line, place).toContain(value)
    expect(asWords(line), place).toContain(asWords(value))
  }
})
