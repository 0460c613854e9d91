// The last section of docs/automation.md is made from the code; `EVHA_WRITE_DOCS=1 npx vitest run test/docs-hooks.test.ts` writes it.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hookNames } from '../src/base/names.ts'
import { hookVariables } from '../src/run/hooks/hook-environment.ts'
import { hookPoints } from '../src/run/hooks/hook-points.ts'
import { watchHookPoints } from '../src/run/hooks/watch-hooks.ts'
import { defaults } from '../src/runbook/defaults.ts'
import { metrics } from '../src/ui/watch/metrics.ts'

const page = join(import.meta.dirname, '..', 'docs', 'automation.md')

const failing = {
  stops: 'the run stops; the chain runs on',
  told: 'evha says so; the run continues',
} as const

const points = hookNames.map(
  (name) => `| \`${name}\` | ${hookPoints[name].when} | ${failing[hookPoints[name].failing]} |`,
)
const variables = Object.entries(hookVariables).map(([name, what]) => `| \`${name}\` | ${what} |`)

const text = `## Hooks

evha calls your own programs at fixed points of a run. Name them under \`hooks\` in the runbook:

    hooks:
      timeoutSeconds: ${defaults.hooks.timeoutSeconds}
      beforeCutover: /etc/evha/hooks/drain
      chainStopped: [/etc/evha/hooks/page, "the chain is down"]

A hook is a program on this workstation: an absolute path, or one below \`~/\`, alone or in a list with its arguments. No
shell reads it. If one is missing or not executable, \`evha check\` says so, and \`evha migrate\` does not begin.

| point | when | if it fails |
|---|---|---|
${points.join('\n')}

- **A hook fails** if it exits with another code than 0, gets a signal, or takes longer than \`timeoutSeconds\`. If the run
  stops for it, evha ends with exit 1: fix the hook and type \`evha resume\`.
- **In the window evha waits for no hook.** It starts the hook and continues. If something must be done before the cluster
  produces, use \`beforeCutover\`, not \`chainStopped\`.
- **A resumed run does not repeat a hook that succeeded.** It calls a hook again that failed, or whose end evha did not see,
  with \`EVHA_HOOK_TIMES\` above 1. \`beforeCutover\` is called for each approval, \`ended\` for each process.
- **evha waits for \`nodeBack\`** before the next node leaves. If evha is killed right after it, a resumed run calls it once more.

### Environment

A hook gets evha's own environment and these variables. A variable without a value yet is not set. None is secret.

| variable | value |
|---|---|
${variables.join('\n')}

Standard input is empty, and the working directory is that of the run. The last 8 KiB of output go into the run's log on
this workstation. If the hook fails, evha shows the last line. The journal and the report have the call, its exit code and
its duration, but not the output.

After a timeout evha kills the hook with all processes of its group. A hook does not get Ctrl-C, and it continues if evha
itself is killed.

### Hooks of the watcher

[\`evha watch\`](operate.md#watch) calls these one after the other, and tries a failed one three times. \`EVHA_SAYS\` is the event as a sentence. The variables of a run are not set.
Each watcher calls its own hooks, and after its start it reports the blockers that it finds again.

| point | when |
|---|---|
${Object.entries(watchHookPoints)
  .map(([name, when]) => `| \`${name}\` | ${when} |`)
  .join('\n')}

    hooks:
      blockerFound: [/bin/sh, -c, 'curl -fsS --data-raw "$EVHA_SAYS" https://pager.example/evha']

## Metrics

\`evha watch RUNBOOK --metrics 9464\` serves \`/metrics\` on loopback; \`--metrics HOST:PORT\` names another address. It asks for no password.
Each metric has the label \`chain\`. A value that is unknown is absent. A member whose host refuses the login counts as out, as in \`check\`.

| metric | value |
|---|---|
${Object.entries(metrics)
  .map(([name, [help]]) => `| \`${name}\` | ${help} |`)
  .join('\n')}
`

test('the page on hooks matches the code', () => {
  const [before = ''] = readFileSync(page, 'utf8').split('## Hooks')
  if (process.env['EVHA_WRITE_DOCS'] === '1') writeFileSync(page, before + text)
  expect(readFileSync(page, 'utf8')).toBe(before + text)
})
