// Writes test/durations.json: for each file, the seconds of each long test by the start of its title, and of the others together.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'

const path = 'test/durations.json'
const longSeconds = 10
const titleMax = 60
const others = 'others'

const keyOf = ({ title }) => title.slice(0, titleMax)
const secondsOf = ({ duration }) => duration / 1_000

/** Takes the files of vitest's JSON report. A test that did not pass in this run keeps its last figure. */
export function record(files) {
  const all = existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {}
  for (const { name, assertionResults: tests } of files) {
    const passed = tests.filter(({ status }) => status === 'passed')
    if (passed.length === 0) continue
    const notRun = tests.filter((test) => !passed.includes(test)).map(keyOf)
    const seconds = Object.fromEntries(
      Object.entries(all[name] ?? {}).filter(([key]) => notRun.includes(key)),
    )
    for (const test of passed) {
      const key = secondsOf(test) < longSeconds ? others : keyOf(test)
      seconds[key] = (seconds[key] ?? 0) + secondsOf(test)
    }
    all[name] = Object.fromEntries(
      Object.entries(seconds).flatMap(([key, value]) => (value < 1 ? [] : [[key, Math.round(value)]])),
    )
  }
  const kept = Object.entries(all).filter(
    ([name, seconds]) => existsSync(name) && Object.keys(seconds).length > 0,
  )
  kept.sort(([one], [other]) => (one < other ? -1 : 1))
  writeFileSync(path, `${JSON.stringify(Object.fromEntries(kept), null, 2)}\n`)
}
