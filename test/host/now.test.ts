import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { readSurvey, surveyHost } from '../../src/check/preflight/survey.ts'
import { withTools } from './listed-here.ts'
import { locally, nodeIn, scratch } from './locally.ts'

test.each([
  ['ignores a width, as that of uutils', '%3N/%N'],
  ['prints nothing for %N', '%N/'],
  ['prints %N as it stands', '%N/%%N'],
])("a host's clock is read right with a date that %s", (_, change) => {
  const bin = scratch()
  writeFileSync(`${bin}/date`, `#!/bin/bash\nexec /bin/date "\${@//${change}}"\n`, { mode: 0o755 })
  const beforeMs = Date.now()
  const { clockMs } = readSurvey(locally(withTools(surveyHost(nodeIn(bin)), bin)).stdout)
  expect(clockMs).toBeGreaterThanOrEqual(beforeMs)
  expect(clockMs).toBeLessThanOrEqual(Date.now())
})
