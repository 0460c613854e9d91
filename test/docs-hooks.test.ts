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
  stops: 'the run stops; the chain keeps running',
  told: 'evha reports it; the run continues',
} as const

const points = hookNames.map(
  (name) => `| \`${name}\` | ${hookPoints[name].when} | ${failing[hookPoints[name].failing]} |`,
)
const variables = Object.entries(hookVariables).map(([name, what]) => `| \`${name}\` | ${what} |`)

const text = `## Hooks

A hook is a program of yours that evha calls at a fixed point of a run, for example to update a load balancer or to send an alert. Name your hooks under \`hooks\` in the runbook:

    hooks:
      timeoutSeconds: ${defaults.hooks.timeoutSeconds}
      beforeCutover: /etc/evha/hooks/drain
      chainStopped: [/etc/evha/hooks/page, "the chain is down"]

Hooks run on the workstation. Write an absolute path or one that begins with \`~/\`, either alone or in a list with its arguments. evha runs the program
directly, without a shell. If a hook is missing or not executable, \`evha check\` reports it, and \`evha migrate\` does not begin.

| point | when | if it fails |
|---|---|---|
${points.join('\n')}

- **A hook fails** if it exits with a code other than 0, is killed by a signal, or takes longer than \`timeoutSeconds\`. If that
  stops the run, evha exits with 1. Fix the hook, and type \`evha resume\`.
- **During a cutover's downtime evha waits for no hook.** It starts the hook and continues. If something must be done before the cluster
  makes its first block, use \`beforeCutover\`, not \`chainStopped\`.
- **A resumed run does not repeat a hook that succeeded.** It does repeat one that failed, or that evha did not see finish;
  \`EVHA_HOOK_TIMES\` is then above 1. \`beforeCutover\` is called after each approval, and \`ended\` each time evha exits.
- **evha waits for \`nodeBack\`** before it stops the next node. If evha is killed right after that hook, the resumed run calls it once more.

### Environment

A hook gets evha's own environment and these variables. A variable that has no value yet is not set. None of them holds a secret.

| variable | value |
|---|---|
${variables.join('\n')}

Standard input is empty, and the working directory is the run's directory. The last 8 KiB of the hook's output go into the run's log on
this workstation, and evha shows the last line if the hook fails. The run's journal and report record the call, its exit code and
its duration, but not the output.

After a timeout evha kills the hook's whole process group. Ctrl-C does not reach a hook, and a hook keeps running if evha
itself is killed.

### Hooks of the watcher

[\`evha watch\`](operate.md#watch) has hooks of its own, with which you can send alerts without Prometheus. It calls them one at a time, and tries a failing hook up to three times.
\`EVHA_SAYS\` describes the event in a sentence. The variables that describe a run are not set.
Watchers do not know of each other, so two watchers send each alert twice. A watcher that is restarted reports the existing problems again.

| point | when |
|---|---|
${Object.entries(watchHookPoints)
  .map(([name, when]) => `| \`${name}\` | ${when} |`)
  .join('\n')}

    hooks:
      blockerFound: [/bin/sh, -c, 'curl -fsS --data-raw "$EVHA_SAYS" https://pager.example/evha']

## Metrics

\`evha watch RUNBOOK --metrics 9464\` serves Prometheus metrics at \`/metrics\` on loopback. \`--metrics HOST:PORT\` listens on another address. The endpoint has no authentication.
[Set up alerting](operate.md#set-up-alerting) installs alert rules for these metrics.

Every metric has the label \`chain\`. When the watcher cannot measure a value, it leaves the metric out. A member whose host refuses the login counts as out of the cluster, as it does in \`check\`.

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
