// The host of DA as the machine that watches a cluster. Its systemd, unlike this machine's, may be given services.

import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { runOnHost } from '../site/site.ts'
import type { Hosts } from './hosts.ts'

export const pagerUrl = 'http://127.0.0.1:8099/hook'
const pages = '/var/log/pages'

const pager = `import { appendFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
createServer(async (request, response) => {
  appendFileSync('${pages}', \`\${JSON.stringify(JSON.parse(await text(request)))}\\n\`)
  response.end()
}).listen(${new URL(pagerUrl).port}, '127.0.0.1')
`

/** Gives that host the command `evha`, the runbook in root's home, the key that the runbook names, and a pager's webhook. */
export async function equipWatcher(hosts: Hosts): Promise<void> {
  const put = (path: string, text: string, mode = '600') =>
    runOnHost(hosts, 'da', `mkdir -p ${dirname(path)} && cat > ${path} && chmod ${mode} ${path}`, text)
  // Every host has the built evha and its packages already.
  for (const file of ['package.json', 'monitoring/evha.rules.yml'])
    await put(`/opt/evha/${file}`, readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8'), '644')
  await put('/usr/local/bin/evha', '#!/bin/sh\nexec /opt/evha/node /opt/evha/dist/cli/main.js "$@"\n', '755')
  for (const path of [`${hosts.dir}/operator_key`, `${hosts.dir}/known_hosts`])
    await put(path, readFileSync(path, 'utf8'))
  await put('/root/my-chain.yaml', readFileSync(hosts.runbook, 'utf8'))
  await put('/root/pager.mjs', pager)
  await runOnHost(hosts, 'da', 'systemd-run -q /opt/evha/node /root/pager.mjs')
}

interface Page {
  readonly alerts: readonly { readonly status: string; readonly labels: { readonly alertname: string } }[]
}

/** The names of the alerts that have fired at the webhook. */
export const pagedOf = (hosts: Hosts): string[] =>
  (hosts.file('da', pages) ?? '')
    .split('\n')
    .slice(0, -1)
    .flatMap((line) => (JSON.parse(line) as Page).alerts)
    .flatMap(({ status, labels }) => (status === 'firing' ? [labels.alertname] : []))
