import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { quote } from '../../../base/quote.ts'
import { installedIn } from '../../../run/installed.ts'
import { runbookFromText } from '../../../runbook/load.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Result } from '../../result.ts'
import { newFile, writeNew } from './file.ts'

/** The default name for the example, as in every help text. */
const usualName = 'runbook.yaml'

/** `evha init --example`: writes the runbook that explains every key, for manual editing, without asking any host. */
export function writeExample(out: string = usualName): Result {
  const path = newFile(out)
  const text = readFileSync(join(installedIn, 'runbooks', 'single-to-ha.yaml'), 'utf8')
  writeNew(path, text)
  return {
    exitCode: 0,
    json: jsonOf('init', {
      file: path,
      chain: runbookFromText(text, path).chain,
      found: [],
      assumed: [],
      warnings: [],
    }),
    text: `${path}\n`,
    last: [
      'an example that explains every key: fill in your own chain and hosts, then type:',
      `  evha check ${quote(path)}`,
    ],
  }
}
