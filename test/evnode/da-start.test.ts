import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { textBody } from '../../lab/standin/rpc/http.ts'
import { keeperFile } from '../../src/chain/da/start-height.ts'
import { hasKeeper, withDaStart, withoutDaStart } from '../../src/evnode/unit/da-start.ts'
import { nodeCommand, parseUnit } from '../../src/evnode/unit/unit.ts'
import { nodeIn } from '../host/locally.ts'
import { withDir } from '../lab/standin/scratch-dir.ts'

const unit = '[Service]\nExecStart=/bin/node start --home /h\nRestart=always\n'
const place = {
  dir: '/var/lib/my evha/da',
  store: '/h/data/db',
  rpc: { host: '::1', port: 7331 },
  everySeconds: 6,
}

test('the lines of the DA start height come out of a unit as they went in', () => {
  for (const isContained of [false, true]) {
    const installed = withDaStart(unit, place, isContained)
    expect(hasKeeper(installed)).toBe(true)
    expect(nodeCommand(parseUnit(installed)).flags.some(({ key }) => key === 'da.start_height')).toBe(
      !isContained,
    )
    expect(withoutDaStart(installed)).toBe(unit)
  }
  expect(hasKeeper(unit)).toBe(false)
})

test('the keeper writes a DA height only when the member has included every block that was made by then', () =>
  withDir(async (dir) => {
    const node = { head: 20, included: 10, looks: 0 }
    const counter = (value: number) => ({
      value: Buffer.from(new BigUint64Array([BigInt(value)]).buffer).toString('base64'),
    })
    const answer = ({ key = '' }: { key?: string }) => {
      if (key === '') return { state: { lastBlockHeight: String(node.head) } }
      if (key !== 'd') return counter(5_000_000_000 + Number(key.split('/')[1]))
      node.looks += 1
      return counter(node.included)
    }
    const server = createServer((request, response) => {
      void textBody(request, 1_000).then((text) => response.end(JSON.stringify(answer(JSON.parse(text)))))
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const main = spawn('sleep', ['300'])
    const file = join(dir, 'start-height')
    const words = ['127.0.0.1', String((server.address() as AddressInfo).port), dir, file, '0.02']
    const keeper = spawn('sh', ['-c', keeperFile(nodeIn(dir)).text as string, 'keeper', ...words], {
      env: { ...process.env, MAINPID: String(main.pid) },
      stdio: 'ignore',
    })
    const keptAfter = async (change: Partial<typeof node>) => {
      Object.assign(node, change, { looks: 0 })
      await expect.poll(() => node.looks).toBeGreaterThan(2)
      return existsSync(file) ? readFileSync(file, 'utf8') : null
    }
    try {
      expect(await keptAfter({})).toBeNull()
      // The data of block 20 may lie below the header of block 19.
      expect(await keptAfter({ included: 19, head: 30 })).toBeNull()
      expect(await keptAfter({ included: 20 })).toBe('EVHA_DA_START=5000000010\n')
      expect(await keptAfter({ included: 30, head: 40 })).toBe('EVHA_DA_START=5000000020\n')
    } finally {
      main.kill()
      server.close()
    }
    await once(keeper, 'exit')
  }))
