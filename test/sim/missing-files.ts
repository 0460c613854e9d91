import type { Model } from './modelled.ts'

/** A simulated store has no tables, and its node may read every file. test/cluster/member/missing-files.test.ts runs the real script. */
export const missingFiles: Model = (
  { files },
  [, runs, , lock = '', second = '', raft, half = '', led = '', ...pairs],
) => {
  const isBlank = (path = '') => (files.read(path) ?? '') === ''
  const isGone = (dir: string) => files.below(dir).every((path) => path === dir || path.endsWith('/LOCK'))
  const lines = [
    ...pairs.flatMap((name, k) => (k % 2 === 0 && isBlank(pairs[k + 1]) ? `file ${name}` : [])),
    ...(isGone(lock) || (runs !== '' && second !== '' && isGone(second)) ? ['store'] : []),
    ...(files.exists(half) ? ['half'] : []),
    ...(files.exists(led) ? ['client'] : []),
    ...(isBlank(`${raft}/raft-log.db`) ? ['raft'] : []),
  ]
  return { code: 0, out: lines.map((line) => `${line}\n`).join('') }
}
