import { fixture } from '../../evnode/fixture.ts'

const rows = fixture('errors.tsv')
  .trimEnd()
  .split('\n')
  .slice(1)
  .map((line) => line.split('\t'))

/** The real node's last line in a recorded case. */
export function said(name: string): string {
  const line = rows.find(([one]) => one === name)?.[2]
  if (line === undefined) throw new Error(`no recorded case ${name}`)
  return line
}
