import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { stayAwake } from '../../src/run/drive/stay-awake.ts'
import { scratch } from '../journal/scratch.ts'

test('on a Mac caffeinate runs for this process until the run ends', async () => {
  const bin = scratch()
  const text = `#!/bin/sh\ntrap 'rm ${bin}/runs; exit' TERM\necho "$*" > ${bin}/new\nmv ${bin}/new ${bin}/runs\nfor k in $(seq 600); do sleep 0.1; done\n`
  writeFileSync(`${bin}/caffeinate`, text, { mode: 0o755 })
  vi.stubEnv('PATH', `${bin}:${process.env['PATH']}`)
  const end = stayAwake('darwin')
  vi.unstubAllEnvs()
  await expect.poll(() => readFileSync(`${bin}/runs`, 'utf8')).toBe(`-i -s -w ${process.pid}\n`)
  end()
  await expect.poll(() => existsSync(`${bin}/runs`)).toBe(false)
})
