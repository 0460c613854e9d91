// @module-tag safety
// Sequencers that no plain unit starts: each is migrated as it runs, with one pause.
import { rmSync } from 'node:fs'
import { expect } from 'vitest'
import { writeRunbook } from './compose-stack.ts'
import { unit } from './found-chain.ts'
import { confirm, did, type Hosts, migrate, realNode, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

/** The stand-in as one file that the kernel starts, like a program that an operator has built. */
const program = `#!/opt/evha/node
process.env.EVHA_STANDIN_SIGNED = '/var/log/ev-node/signed.log'
import('/opt/evha/dist/lab/standin/main.js')
`

const flags = '--evnode.node.aggregator=true --evnode.signer.passphrase_file'
const plain = `/usr/local/bin/testapp start --home /var/lib/ev-node ${flags} /etc/ev-node/passphrase`
const systemUnit = (start: string) => `cat > /etc/systemd/system/seq.service <<'UNIT'
[Service]
User=ev-node
ExecStart=${start}
Restart=always
UNIT
systemctl daemon-reload && systemctl start seq`

/** A user with the program, the passphrase and the node's default home. */
const ownUser = `useradd -m seq && cd /home/seq && mkdir -p go/bin .config/systemd/user && cp /usr/local/bin/testapp go/bin/ &&
mv /var/lib/ev-node .testapp && cp /etc/ev-node/passphrase pass.txt && chown -R seq: . /var/log/ev-node/* &&
sed -i 's|/var/lib/ev-node|/home/seq/.testapp|' .testapp/config/evnode.yaml`

const forms = {
  'a wrapper script': {
    tags: 'shard-2',
    start: `printf '#!/bin/bash\\nexport GOGC=77\\nexec ${plain}\\n' | install /dev/stdin /usr/local/bin/start-seq.sh
${systemUnit('/usr/local/bin/start-seq.sh')}`,
    old: '',
  },
  'bash -c with a pipe': {
    tags: 'shard-8',
    start: systemUnit(`/bin/bash -c 'GOGC=77 ${plain} 2>&1 | tee -a /var/log/ev-node/seq.log'`),
    old: 'systemctl start seq',
  },
  "a user's unit": {
    tags: 'shard-12',
    start: `${ownUser} && cat > .config/systemd/user/seq.service <<'UNIT'
[Service]
Environment=GOGC=77
ExecStart=%h/go/bin/testapp start ${flags} %h/pass.txt
Restart=always
UNIT
uid=$(id -u seq) && install -d -o seq -m 700 /run/user/$uid && mkdir -p /etc/systemd/system/user@.service.d &&
printf '[Service]\\nPAMName=\\nEnvironment=XDG_RUNTIME_DIR=/run/user/%%i\\n' > /etc/systemd/system/user@.service.d/no-logind.conf &&
systemctl daemon-reload && systemctl start user@$uid && runuser -u seq -- env XDG_RUNTIME_DIR=/run/user/$uid systemctl --user start seq`,
    old: 'runuser -u seq -- env XDG_RUNTIME_DIR=/run/user/$(id -u seq) systemctl --user start seq',
  },
  'a terminal, with relative paths': {
    tags: 'shard-9',
    start: `${ownUser} && (setsid runuser -l seq -c 'cd ~/go/bin; GOGC=77 ./testapp start ${flags} ../../pass.txt 2>&1 | tee -a ~/node.log' >/dev/null 2>&1 </dev/null &)`,
    old: '',
  },
} as const

const hardensSshd = `printf 'AllowTcpForwarding no\\nMaxSessions 2\\n' > /etc/ssh/sshd_config.d/00-hard.conf && systemctl reload ssh`

const nodeOn = async (hosts: Hosts, host: string) =>
  (await hosts.on(host, "pgrep -n -f '^[^ ]*( [^ ]*)?testap[p] start'")).stdout.trim()

for (const [form, { tags, start, old }] of Object.entries(forms))
  hostsTest(
    `a sequencer that ${form} has started is migrated without a restart before the cutover`,
    { tags },
    () =>
      withHosts(3, async (hosts) => {
        if (!realNode)
          for (const host of hosts.names) await did(hosts, host, 'cat > /usr/local/bin/testapp', program)
        await did(
          hosts,
          'node-1',
          `systemctl disable -q --now ev-node && rm -r ${unit} ${unit}.d && systemctl daemon-reload`,
        )
        await did(hosts, 'node-1', start)
        // The built-in client meets such an sshd here, the operator's own in company-ssh.
        if (tags === 'shard-9') for (const host of hosts.names) await did(hosts, host, hardensSshd)
        await until(
          'its RPC',
          async () => (await hosts.on('node-1', 'curl -s localhost:7331')).code === 0 || undefined,
        )
        const pid = await nodeOn(hosts, 'node-1')
        expect(pid).toMatch(/^\d+$/)

        rmSync(hosts.runbook)
        await writeRunbook(hosts, '--yes')
        const checked = await hosts.evha('check', hosts.runbook)
        expect(checked.code, checked.stdout).toBe(0)
        expect(checked.stdout).not.toContain('another command line')
        const waiting = await migrate(hosts)
        expect(waiting.report.state, waiting.stderr).toBe('gate.cutover')
        expect(await nodeOn(hosts, 'node-1')).toBe(pid)

        const made = await hosts.evha('resume', '--json', ...confirm(hosts, 'cutover', 'commit', 'finish'))
        expect(JSON.parse(made.stdout), made.stderr).toMatchObject({
          outcome: 'migrated',
          nodesVoting: 3,
          attempt: 1,
        })
        if (old !== '') expect((await hosts.on('node-1', old)).stderr).toMatch(/Assertion failed/)
        expect(
          (await did(hosts, 'node-2', `cat /proc/${await nodeOn(hosts, 'node-2')}/environ`)).stdout,
        ).toContain('GOGC=77')
        expect(signedTwice(hosts)).toEqual([])
      }),
  )
