// TypeScript calls systemd through systemd.ts. A script calls it by itself, but only in ways that the lab knows, so
// that tests can run every script. Sentences for the operator may name any command to type.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { describing } from '../rooms.ts'

const src = join(import.meta.dirname, '..', '..', 'src')

const files = [...describing, 'run'].flatMap((room) =>
  readdirSync(join(src, room), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(ts|sh)$/.test(name))
    .map((name) => ({
      path: `${room}/${name}`,
      code: readFileSync(join(src, room, name), 'utf8').replace(/^\s*(#|\/\/|\/\*\*|\* ).*$/gm, ''),
    })),
)

test('only one file builds an argv for systemd', () => {
  const building = files.filter(({ code }) => /'(systemctl|journalctl|systemd-id128)',/.test(code))
  expect(building.map(({ path }) => path)).toEqual(['host/systemd/systemd.ts'])
})

/** A call where a shell expects a command; the group is its verb. */
const call =
  /(?:^|\\n|\$\(|[;&|{)] |script\(\s*[`'])\s*(?:(?:if|then|else|elif|until|while|do|!) )*systemctl (?:--\S+ )*([a-z-]+)/gm

test("only steps have scripts that call systemctl, and the lab's systemctl knows each of their verbs", () => {
  const calls = files.flatMap(({ path, code }) =>
    [...code.matchAll(call)].map(([, verb]) => ({ path, verb })),
  )
  const lab = readFileSync(join(src, '..', 'lab', 'systemd', 'systemctl.ts'), 'utf8')
  const known = [...lab.matchAll(/(?:verb ===|case) '([a-z-]+)'/g)].map(([, verb]) => verb)
  expect(calls.filter(({ path }) => path.endsWith('.sh')).length).toBeGreaterThan(20)
  expect(calls.filter(({ path, verb }) => path.startsWith('run/') || !known.includes(verb))).toEqual([])
})
