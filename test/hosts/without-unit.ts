import { readFileSync } from 'node:fs'
import { expect } from 'vitest'
import { recipe } from '../documented.ts'
import { runOnHost, until } from '../site/site.ts'
import { unit } from './found-chain.ts'
import type { Hosts } from './hosts.ts'
import { home } from './worlds.ts'

/**
 * The guide's own way: a process in a shell. evha refuses it and says what to do. It then writes a unit from the
 * process, the test installs it, and check passes.
 */
export async function adoptByUnit(hosts: Hosts): Promise<void> {
  await runOnHost(
    hosts,
    'node-1',
    `set -e
systemctl disable -q --now ev-node
mv ${unit} ${unit}.d /root/
systemctl daemon-reload
cd /
setsid runuser -u ev-node -- /usr/local/bin/testapp start --home ${home} --evnode.node.aggregator=true \\
  --evnode.signer.passphrase_file /etc/ev-node/passphrase > /dev/null 2>&1 < /dev/null &
sleep 3`,
  )
  const refused = await checked(hosts)
  expect(refused.code).toBe(3)
  expect(refused.text).toMatch(
    /systemd has no unit ev-node\.service; process \d+ of ev-node runs the node without one/,
  )
  expect(refused.text).toContain('evha init')
  const file = `${hosts.runbook}.service`
  const written = await hosts.evha(
    ...recipe('evha check RUNBOOK --unit-file ev-node.service', {
      RUNBOOK: hosts.runbook,
      'ev-node.service': file,
    }),
  )
  expect(written.code, written.stderr).toBe(0)
  // The stand-in is a script, so its interpreter is the running program. An operator would notice that too.
  const laid = readFileSync(file, 'utf8').replace(/\/opt\/evha\/node \S+/, '/usr/local/bin/testapp')
  const pid = /kill -INT (\d+)/.exec(written.stderr)?.[1] ?? ''
  await runOnHost(hosts, 'node-1', `cat > ${unit} && systemctl daemon-reload && kill -INT ${pid}`, laid)
  await until('the end of the process', async () =>
    (await hosts.on('node-1', `test -e /proc/${pid}`)).code === 0 ? undefined : true,
  )
  await runOnHost(hosts, 'node-1', 'systemctl enable -q --now ev-node')
  await until('the chain under its new unit', async () =>
    (await checked(hosts)).code === 0 ? true : undefined,
  )
}

/** The output of `evha check` for the hosts, stdout and stderr together. */
export async function checked(hosts: Hosts): Promise<{ code: number | null; text: string }> {
  const ended = await hosts.evha('check', hosts.runbook)
  return { code: ended.code, text: `${ended.stdout}\n${ended.stderr}` }
}
