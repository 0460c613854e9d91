// Hosts as a company has them: behind a ProxyCommand, with certificates and a sudo password.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { runOnHost } from '../site/site.ts'
import { type Hosts, hostsOf, writtenAddressOf } from './hosts.ts'

export const password = "it's a secret"
const keygen = (...words: string[]) => execFileSync('ssh-keygen', ['-q', ...words])

/** Returns the same hosts for an evha that has only this login, and a way to renew its certificate. */
export async function asCompany(hosts: Hosts) {
  const dir = join(hosts.stateDir, 'company')
  mkdirSync(dir)
  const [ca, key] = [join(dir, 'ca'), join(dir, 'key')]
  for (const file of [ca, key]) keygen('-t', 'ed25519', '-N', '', '-f', file)
  const text = (file: string) => readFileSync(file, 'utf8')
  const sshd = ['TrustedUserCAKeys /etc/ssh/ca.pub', 'HostCertificate /etc/ssh/host-cert.pub']
  for (const host of hosts.names) {
    writeFileSync(
      `${dir}/host.pub`,
      (await runOnHost(hosts, host, 'cat /etc/ssh/ssh_host_ed25519_key.pub')).stdout,
    )
    keygen('-s', ca, '-h', '-I', host, '-n', writtenAddressOf(host), `${dir}/host.pub`)
    for (const name of ['ca.pub', 'host-cert.pub'])
      await runOnHost(hosts, host, `cat > /etc/ssh/${name}`, text(`${dir}/${name}`))
    await runOnHost(
      hosts,
      host,
      "useradd -m staff-1 && chpasswd && echo 'staff-1 ALL=(root) ALL' > /etc/sudoers.d/staff",
      `staff-1:${password}\n`,
    )
    await runOnHost(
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
    company: hostsOf(hosts.names.length, hosts.stateDir, { env, evhaMs: 600_000 }),
    renew: (until: string) =>
      keygen('-s', ca, '-I', 'staff', '-n', 'staff-1', '-V', `-1m:${until}`, `${key}.pub`),
    timesAsked: () => text(join(dir, 'asked')).length,
  }
}

/** Refuses every password, and counts the end of its input as one, as sudo-rs does before 0.2.11. */
const countingSudo = `#!/bin/sh
[ "$1" != -n ] || exit 1
for try in 1 2 3; do printf %s "$4" >&2; read -r answer; echo "$try" >> /tmp/failed; done; exit 1`

/** A wrong password must count as one failed login. */
export async function failsOnce(hosts: Hosts): Promise<void> {
  await runOnHost(hosts, 'node-3', 'install /dev/stdin /usr/local/bin/sudo', countingSudo)
  expect((await hosts.evha('check', hosts.runbook)).stdout).toContain('with that password')
  expect((await runOnHost(hosts, 'node-3', 'rm /usr/local/bin/sudo; cat /tmp/failed')).stdout).toBe('1\n')
}
