import { mkdirSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { readAttached } from '../../src/operate/attach/attached.ts'
import type { Remote } from '../../src/remote/remote.ts'
import { locally, scratch } from '../host/locally.ts'

const noted = {
  unit: 'ev-node.service',
  binary: '/opt/ev-node/evm',
  data: '/srv/data',
  place: '/var/lib/ev-node',
  container: 'sequencer',
  restart: 'always',
  secrets: '/etc/ev-node',
}

/** A host whose commands run here. */
const here = {
  name: 'root@a',
  remote: {
    run: (command: Command) => {
      const { code, stdout, stderr } = locally(command)
      return Promise.resolve({ kind: 'finished', exitCode: code ?? -1, stdout, stderr, truncated: false })
    },
  } as unknown as Remote,
}

function attachedAs(opt: string, name: string): void {
  mkdirSync(`${opt}/${name}`)
  writeFileSync(`${opt}/${name}/attached.json`, `${JSON.stringify(noted)}\n`)
}

test('reads what was attached, and says what to type when there is nothing', async () => {
  const opt = scratch()
  await expect(readAttached(here, 'root@a', `${opt}/ev-node`)).rejects.toMatchObject({
    kind: 'blocked',
    message: 'root@a: no container is attached there as ev-node, so there is nothing to undo',
    hint: '`evha attach root@a` attaches one',
  })
  attachedAs(opt, 'sequencer')
  await expect(readAttached(here, 'root@a', `${opt}/ev-node`)).rejects.toMatchObject({
    hint: 'add the name of the one that is attached: --name sequencer',
  })
  attachedAs(opt, 'ev-node')
  expect(await readAttached(here, 'root@a', `${opt}/ev-node`)).toEqual(noted)
})
