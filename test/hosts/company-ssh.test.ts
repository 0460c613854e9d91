// @module-tag safety
// Hosts as a company has them: behind a ProxyCommand, with certificates, a sudo password and a hardened sshd.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import {
  addressOf,
  confirm,
  did,
  type Hosts,
  hostsOf,
  migrate,
  realNode,
  signedTwice,
  withHosts,
} from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

const password = "it's a secret"
const keygen = (...words: string[]) => execFileSync('ssh-keygen', ['-q', ...words])

/** Returns the same hosts for an evha that has only this login, and a way to renew its certificate. */
async function asCompany(hosts: Hosts) {
  const dir = join(hosts.stateDir, 'company')
  mkdirSync(dir)
  const [ca, key] = [join(dir, 'ca'), join(dir, 'key')]
  for (const file of [ca, key]) keygen('-t', 'ed25519', '-N', '', '-f', file)
  const text = (file: string) => readFileSync(file, 'utf8')
  const sshd = ['TrustedUserCAKeys /etc/ssh/ca.pub', 'HostCertificate /etc/ssh/host-cert.pub']
  for (const host of hosts.names) {
    writeFileSync(`${dir}/host.pub`, (await did(hosts, host, 'cat /etc/ssh/ssh_host_ed25519_key.pub')).stdout)
    keygen('-s', ca, '-h', '-I', host, '-n', addressOf(host), `${dir}/host.pub`)
    for (const name of ['ca.pub', 'host-cert.pub'])
      await did(hosts, host, `cat > /etc/ssh/${name}`, text(`${dir}/${name}`))
    await did(
      hosts,
      host,
      "useradd -m staff-1 && chpasswd && echo 'staff-1 ALL=(root) ALL' > /etc/sudoers.d/staff",
      `staff-1:${password}\n`,
    )
    await did(
      hosts,
      host,
      'cat > /etc/ssh/sshd_config.d/00-company.conf && systemctl reload ssh',
      `${sshd.join('\n')}\n`,
    )
  }
  const files = {
    known_hosts: `@cert-authority * ${text(`${ca}.pub`)}`,
    config: `IdentityFile ${key}\nIdentityAgent none\nUserKnownHostsFile ${dir}/known_hosts\nProxyCommand ${dir}/proxy %h %p\n`,
    proxy: '#!/bin/bash\nexec 3<> "/dev/tcp/$1/$2"\ncat <&3 &\ncat >&3\nkill $!\n',
    ssh: `#!/bin/sh\nexec /usr/bin/ssh -F ${dir}/config "$@"\n`,
    askpass: `#!/bin/sh\necho >> ${dir}/asked\necho "${password}"\n`,
  }
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(dir, name), content, { mode: 0o700 })
  const runbook = text(hosts.runbook).replace(/user: (root|ops)\n.*\n.*\n/g, 'user: staff-1\n')
  writeFileSync(hosts.runbook, runbook.replace('copy:\n  via: direct\n', ''))
  const env = { PATH: `${dir}:${process.env['PATH']}`, SUDO_ASKPASS: join(dir, 'askpass') }
  return {
    company: hostsOf(hosts.names.length, hosts.stateDir, { env }),
    renew: (until: string) =>
      keygen('-s', ca, '-I', 'staff', '-n', 'staff-1', '-V', `-1m:${until}`, `${key}.pub`),
    timesAsked: () => text(join(dir, 'asked')).length,
  }
}

/** Refuses every password, and counts the end of its input as one, as sudo-rs does before 0.2.11. */
const countingSudo = `#!/bin/sh
[ "$1" != -n ] || exit 1
for try in 1 2 3; do printf %s "$4" >&2; read -r answer; echo "$try" >> /tmp/failed; done; exit 1`

async function failsOnce(hosts: Hosts): Promise<void> {
  await did(hosts, 'node-3', 'install /dev/stdin /usr/local/bin/sudo', countingSudo)
  expect((await hosts.evha('check', hosts.runbook)).stdout).toContain('with that password')
  expect((await did(hosts, 'node-3', 'rm /usr/local/bin/sudo; cat /tmp/failed')).stdout).toBe('1\n')
}

/** Migrates and rolls back; returns evha's own part of the gap. */
async function thereAndBack(hosts: Hosts, verb: readonly string[]): Promise<number | null | undefined> {
  const made = await hosts.evha(...verb, '--json', ...confirm(hosts, 'cutover', 'commit'))
  const report = JSON.parse(made.stdout) as Report
  expect(report, made.stderr).toMatchObject({ state: 'gate.finish', nodesVoting: 3, hashContinuity: true })
  const back = await hosts.evha('rollback', '--json', ...confirm(hosts, 'rollback'))
  expect(back.code, back.stderr).toBe(5)
  return report.ownOverheadMs
}

hostsTest(
  'a migration and a rollback through a ProxyCommand, with certificates, a sudo password and a hardened sshd',
  { tags: 'shard-7' },
  () =>
    withHosts(3, async (hosts) => {
      const overSsh2 = realNode ? await thereAndBack(hosts, ['migrate', hosts.runbook]) : null
      const { company, renew, timesAsked } = await asCompany(hosts)
      renew('+1h')
      await failsOnce(company)
      const askedBefore = timesAsked()
      renew('+2m')
      const expiring = await migrate(company, 'cutover', 'commit')
      expect(expiring.report.state, expiring.stderr).toBe('gate.cutover')
      expect(expiring.stderr).toMatch(/your SSH certificate for node-1 (expires in|has expired)/)
      expect(timesAsked()).toBe(askedBefore + 1)
      renew('+1h')
      const overSsh = await thereAndBack(company, ['resume'])
      if (realNode) process.stdout.write(`own part: ${overSsh2} ms over ssh2, ${overSsh} ms over ssh\n`)

      const hardened = 'AllowTcpForwarding no\nMaxSessions 2\n'
      for (const host of hosts.names)
        await did(hosts, host, 'cat > /etc/ssh/sshd_config.d/00-hard.conf && systemctl reload ssh', hardened)
      const { report, stderr } = await migrate(company, 'cutover', 'commit', 'finish')
      expect(report, stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3 })
      expect(signedTwice(hosts)).toEqual([])
      const holders = await hosts.on(
        'node-2',
        `grep -r -l -F "${password}" /var/log /var/lib/evha /run/evha; journalctl | grep -F "${password}"`,
      )
      expect(holders.stdout).toBe('')
      expect(spawnSync('grep', ['-r', '-l', '-F', password, join(hosts.stateDir, 'runs')]).status).toBe(1)
    }),
)
