import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { judge } from '../../../src/check/verdict.ts'
import { on, snapshotWith } from '../../check/snapshot.ts'
import { scratch } from '../locally.ts'

test('the undo of a fix removes only what the fix has added to the unit', () => {
  const dir = scratch()
  const snapshot = snapshotWith(
    on(2, {
      'settings.spec.paths.units': dir,
      'settings.spec.unit': 'ev-node.service',
      'settings.upkeep.restart': 'on-failure',
      'settings.upkeep.limitInterval': '10s',
    }),
  )
  const fixes = judge(snapshot).findings.flatMap(({ id, fix }) =>
    fix !== undefined && ['restart-policy', 'start-limit'].includes(id) ? fix : [],
  )
  // The drop-in shadows the unit's own Restart=always.
  const files = {
    'ev-node.service': '[Unit]\nStartLimitIntervalSec=0\n\n[Service]\nRestart=always\n',
    'ev-node.service.d/own.conf': '[Unit]\nStartLimitIntervalSec=10\n[Service]\nRestart=on-failure',
  }
  mkdirSync(`${dir}/ev-node.service.d`)
  for (const [name, text] of Object.entries(files)) writeFileSync(`${dir}/${name}`, text)
  writeFileSync(`${dir}/systemctl`, '#!/bin/sh\n', { mode: 0o755 })
  const env = { PATH: `${dir}:${process.env['PATH']}` }
  const read = (name: string) => readFileSync(`${dir}/${name}`, 'utf8')

  for (const [program, ...args] of fixes.flatMap(({ commands }) => commands))
    execFileSync(program, args, { env })
  const settings = read('ev-node.service.d/own.conf').match(/^\w+=.*/gm)
  expect(settings?.slice(-2).sort()).toEqual(['Restart=always', 'StartLimitIntervalSec=0'])

  for (const { undo } of fixes) execFileSync('sh', ['-c', undo], { env })
  expect(Object.keys(files).map(read)).toEqual(Object.values(files))
})
