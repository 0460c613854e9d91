import { expect, test } from 'vitest'
import { unitMode } from '../../src/evnode/unit/mode.ts'

test.each([
  ['ExecStart=/bin/evm start --evnode.da.auth_token=eyJ', 0o600],
  ['ExecStart=/bin/evm start --rollkit.da.auth_token \\\n  "eyJ"', 0o600],
  ['ExecStart=/bin/evm start "--evm.jwt-secret" f747', 0o600],
  ['Environment=A=1 "DA_AUTH_TOKEN=eyJ"', 0o600],
  ['ExecStart=/bin/evm start --evnode.da.auth_token ${DA_AUTH_TOKEN}', 0o644],
  ['ExecStart=/bin/evm start --evm.jwt-secret-file /etc/jwt.hex', 0o644],
  ['Environment=EVHA_DA_START=0\nEnvironmentFile=/etc/keys=1', 0o644],
])('the mode of a unit with %s', (line, mode) => {
  expect(unitMode(`[Service]\n${line}\n`)).toBe(mode)
})
