// Variables and specifiers of a unit: what systemd gives a process, and what evha takes it to give.

import { expect } from 'vitest'
import { variablesOf } from '../../src/evnode/unit/environment.ts'
import { parseExecLine } from '../../src/evnode/unit/exec-start.ts'
import { parseUnit } from '../../src/evnode/unit/file.ts'
import { givenWords, specifiersOf } from '../../src/evnode/unit/surroundings.ts'
import { runOnHost } from '../site/site.ts'
import type { Hosts } from './hosts.ts'

const file = `# of this host
A=one
 B = two words
C="a \\"quoted\\" \\$A \\x"
D='single \\n' tail
E=a\\ b\\
c # no comment
export F=never
G="two
lines"
H="x y" 'z
H=--p 1 "2 3" 4\\ 5
; I=6
A=last
`

const lines = [
  '${A}|${B}|${C}|${D}|${E}|${F}|${G}',
  '$H',
  '"$H" x',
  '$A$B --x=$A --y=${A}',
  '$$A ${NOBODY} $NOBODY "${NOBODY}" end',
  '%n %N %p %i %h %S %t %%n',
  '${Z} ${LOGS_DIRECTORY} ${USER} ${HOME}',
]

const settings = 'User=ev-node\nLogsDirectory=evha-words\nEnvironment=A=unit "Z=of the unit"\n'

/** The words that a process got. */
async function asGiven(hosts: Hosts, line: string): Promise<readonly string[]> {
  const text = `[Service]\nType=oneshot\n${settings}EnvironmentFile=/etc/words.env\nStandardOutput=truncate:/run/words.out\nExecStart=/usr/bin/printf '<%%s>\\\\0' ${line}\n`
  await runOnHost(hosts, 'node-1', 'cat > /run/systemd/system/words@main.service', text)
  await runOnHost(hosts, 'node-1', 'systemctl daemon-reload && systemctl start words@main.service')
  const said = await runOnHost(hosts, 'node-1', 'base64 -w 0 /run/words.out')
  return Buffer.from(said.stdout, 'base64').toString().split('\0').slice(0, -1)
}

function asTaken(line: string): readonly string[] {
  const specifiers = specifiersOf('words@main.service')
  const login = { USER: 'ev-node', HOME: '/var/lib/ev-node' }
  const variables = variablesOf(parseUnit(`[Service]\n${settings}`, [], { specifiers }), login, [file])
  const { words } = parseExecLine(`/usr/bin/printf ${line}`)
  return givenWords(words.slice(1), { specifiers, variables }).map(({ text }) => `<${text}>`)
}

export async function expectWordsAsSystemd(hosts: Hosts): Promise<void> {
  await runOnHost(hosts, 'node-1', 'cat > /etc/words.env', file)
  for (const line of lines) expect(asTaken(line), line).toEqual(await asGiven(hosts, line))
}
