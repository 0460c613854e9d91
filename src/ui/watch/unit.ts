/** systemd reads `%` and `$` even between quotes. */
const word = (text: string) =>
  /^[\w@+=:,./-]+$/.test(text) ? text : JSON.stringify(text).replace(/[%$]/g, '$&$&')

/** A unit that runs the watcher as the operator, whose keys and known hosts it needs. */
export const watchUnit = (chain: string, user: string, argv: readonly string[]): string => `# Written by evha.
[Unit]
Description=evha watches the cluster of ${chain}
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
User=${user}
ExecStart=${argv.map(word).join(' ')}
KillMode=mixed
Restart=always
RestartSec=5

[Install]
WantedBy=multi-user.target
`
