// Ways in which operators start a sequencer without a plain unit.

/** The stand-in as one file that the kernel starts, like a program that an operator has built. */
export const asProgram = `#!/opt/evha/node
import('/opt/evha/dist/lab/standin/main.js')
`

const flags = '--kv-endpoint 127.0.0.1:9090 --evnode.node.aggregator=true --evnode.signer.passphrase_file'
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
mv /var/lib/ev-node .testapp && cp /etc/ev-node/passphrase pass.txt && chown -R seq: . &&
sed -i 's|/var/lib/ev-node|/home/seq/.testapp|' .testapp/config/evnode.yaml`

/** `old` is the operator's habitual start, which must fail after the migration. */
export const starters = {
  wrapper: {
    start: `printf '#!/bin/bash\\nexport GOGC=77\\nexec ${plain}\\n' | install /dev/stdin /usr/local/bin/start-seq.sh
${systemUnit('/usr/local/bin/start-seq.sh')}`,
    old: '',
  },
  pipe: {
    start: systemUnit(`/bin/bash -c 'GOGC=77 ${plain} 2>&1 | tee -a /var/log/ev-node/seq.log'`),
    old: 'systemctl start seq',
  },
  'user-unit': {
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
  terminal: {
    start: `${ownUser} && (setsid runuser -l seq -c 'cd ~/go/bin; GOGC=77 ./testapp start ${flags} ../../pass.txt 2>&1 | tee -a ~/node.log' >/dev/null 2>&1 </dev/null &)`,
    old: '',
  },
} as const
