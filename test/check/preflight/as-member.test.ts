import { readdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { textOf } from '../../../src/base/advice.ts'
import { measureSync, paceFindings } from '../../../src/check/preflight/as-member/pace.ts'
import { surroundingFindings } from '../../../src/check/preflight/as-member/surroundings.ts'
import { raftMsPerBlock } from '../../../src/evnode/config/block-pace.ts'
import { sandboxProblems } from '../../../src/evnode/unit/sandbox.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import { defaults } from '../../../src/runbook/defaults.ts'
import { locally, scratch } from '../../host/locally.ts'

test.each([
  ['ProtectHome=true', /ProtectHome= hides \/home\/chain/],
  ['ProtectHome=tmpfs\nBindPaths=/home/chain', /^$/],
  ['ProtectHome=read-only', /from writing \/home\/chain/],
  ['ProtectSystem=strict\nReadWritePaths=/home/cha', /from writing \/home\/chain/],
  ['ProtectSystem=strict\nReadWritePaths=/a -/home/', /^$/],
  ['PrivateTmp=yes', /hides \/tmp\/pass/],
  ['InaccessiblePaths=-/tmp', /hides \/tmp\/pass/],
  ['IPAddressDeny=any\nIPAddressAllow=localhost 10.0.0.0/24', /from fd00::3$/],
  ['IPAddressDeny=192.0.2.0/24', /^$/],
  ['SocketBindDeny=any\nSocketBindAllow=tcp:7331', /from port 5001/],
  ['SocketBindDeny=any\nSocketBindAllow=5000-5010', /^$/],
])('a member under %j', (lines, says) => {
  const needs = {
    written: ['/home/chain'],
    read: ['/tmp/pass'],
    others: ['10.0.0.2', 'fd00::3'],
    raftPort: 5001,
  }
  const found = sandboxProblems(parseUnit(`[Service]\nExecStart=/bin/node start\n${lines}\n`), needs)
  expect(found.map(({ problem }) => problem).join('; ')).toMatch(says)
})

const published = 'published 7676 0.0.0.0\npublished 7676 ::\npublished 7331 127.0.0.1\n'
const ufw = `${published}ufw Default: deny (incoming), allow (outgoing)\n`

test.each([
  ['no firewall', published, []],
  ['ufw without a rule', `${ufw}ufw 7676/udp   ALLOW IN   Anywhere`, ['blocks ufw allow 7676/tcp']],
  ['ufw with a range', `${ufw}ufw 22,7000:8000/tcp   ALLOW IN   Anywhere`, []],
  ['ufw that trusts a network', `${ufw}ufw Anywhere   ALLOW IN   10.0.0.0/8`, ['warns ufw allow 7676/tcp']],
  ['firewalld with the port', `${published}firewalld on 22/tcp 7676/tcp`, []],
  ['firewalld without it', `${published}firewalld on `, [expect.stringContaining('--add-port=7676/tcp')]],
  ["Compose's own labels", 'label com.docker.compose.service', []],
  ["Traefik's labels", 'label traefik.enable', [expect.stringMatching(/^warns .*fixed address/)]],
])('a container with %s', (_what, printed, found) => {
  expect(surroundingFindings('node-1', printed).map(({ level, cure }) => `${level} ${textOf(cure)}`)).toEqual(
    found,
  )
})

test('a block waits for the quickest quorum of the slowest leader', () => {
  const links = (far: string) =>
    [...'abc'].flatMap((from) =>
      [...'abc']
        .filter((to) => to !== from)
        .map((to) => ({ from, to, rttMs: far.includes(from + to) ? 60 : 1 })),
    )
  expect(raftMsPerBlock(links('ac ca'))).toBe(3)
  expect(raftMsPerBlock(links('ac ca bc cb'))).toBe(180)
  expect(raftMsPerBlock(links(''), { a: 10 })).toBe(63)
})

test('a tenth fewer blocks is a blocker until it is waived, and an unknown pace does not block', () => {
  const levels = (everyMs: number | null, waiver = {}) =>
    paceFindings(
      { raft: { ...defaults.raft, ...waiver } },
      { blockTimeMs: 100, everyMs, isClose: true, seen: '' },
    ).map(({ level }) => level)
  expect([111, 112, null].map((ms) => levels(ms))).toEqual([[], ['blocks'], []])
  expect(levels(112, { waiveSlowerBlocks: 'ops' })).toEqual(['warns'])
})

test('the disk is measured without a trace', () => {
  const dir = scratch()
  expect(locally(measureSync(`${dir}/not/yet`)).stdout).toMatch(/^(\d+\n){3}$/)
  expect(readdirSync(dir)).toEqual([])
})
