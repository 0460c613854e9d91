/** The sections that other modes write into the page of `script/bench compare`. */
export const sshHeading = '## Time of a command on a host'
export const evmHeading = '## An EVM chain'
export const scaleHeading = '## As the store grows'
/** Sections that are written by hand, from the output of tests. */
const byHand = [
  '## A DA that is slow and prunes',
  '## Docker Compose',
  '## Files that are no tables',
  '## Company SSH',
]

/** The new page, with the old page's sections of other modes. */
export const withOldSections = (page: string, old: string) =>
  [...byHand, evmHeading, sshHeading, scaleHeading].reduce(
    (sum, heading) => withSection(sum, sectionOf(old, heading)),
    page,
  )

/** A section with its heading, up to the next heading of the same level or the end; empty without such a section. */
export function sectionOf(page: string, heading: string): string {
  const lines = page.split('\n')
  const from = lines.indexOf(heading)
  if (from === -1) return ''
  const next = lines.findIndex((line, k) => k > from && /^##? /.test(line))
  return lines
    .slice(from, next === -1 ? undefined : next)
    .join('\n')
    .trim()
}

/** The page with this section in place of the one with the same heading, or at its end. */
export function withSection(page: string, section: string): string {
  if (section === '') return page
  const [heading = ''] = section.split('\n', 1)
  const old = sectionOf(page, heading)
  return old === '' ? `${page.trimEnd()}\n\n${section}\n` : page.replace(old, () => section)
}
