// @module-tag safety
// @module-tag shard-2
// An ordinary sequencer with unusual settings: only its unit tells the token for DA and the place of the key.
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { labFiles } from '../../lab/layout.ts'
import { goesOnAlone } from './chain.ts'
import { confirm, type Lab, migrate, readUnlessGone, withLab } from './lab.ts'

const token = 'eyJhbGciOiJIUzI1NiJ9.a-token-of-this-test'

/**
 * DA demands a token, which comes from a variable. The key is in another directory, and a different key is in the usual
 * one.
 */
async function moveSettings(lab: Lab): Promise<void> {
  const root = join(lab.root, 'node-1')
  writeFileSync(join(root, 'etc/ev-node/secrets.env'), `# of this host\nDA_AUTH_TOKEN="${token}"\n`, {
    mode: 0o600,
  })
  const unit = readFileSync(join(root, 'etc/systemd/system/ev-node.service'), 'utf8')
  const [, line = ''] = /^ExecStart=((?:.*\\\n)*.*)$/m.exec(unit) ?? []
  const dropIn = `[Service]
EnvironmentFile=${root}/etc/ev-node/secrets.env
ExecStart=
ExecStart=${line} \\
  --evnode.da.auth_token \${DA_AUTH_TOKEN} --evnode.signer.signer_path ${root}/etc/ev-node/keys
`
  writeFileSync(join(root, 'tmp/own.conf'), dropIn)
  const moved = await lab.on(
    'node-1',
    `set -e
systemctl stop ev-node.service
mkdir -p etc/ev-node/keys etc/systemd/system/ev-node.service.d
mv var/lib/ev-node/config/signer.json etc/ev-node/keys/
bin/testapp init --home tmp/other --chain_id other --evnode.node.aggregator=true --evnode.signer.passphrase_file etc/ev-node/passphrase
mv tmp/other/config/signer.json var/lib/ev-node/config/ && rm -r tmp/other
mv tmp/own.conf etc/systemd/system/ev-node.service.d/
systemctl daemon-reload
systemctl start ev-node.service`,
  )
  expect(moved.code, moved.stderr).toBe(0)
  writeFileSync(labFiles(lab.stateDir).daToken, token, { mode: 0o600 })
}

const digest = (path: string) => createHash('sha256').update(readFileSync(path)).digest('hex')

/** Every file of the lab and of evha that contains the token. */
const holders = (lab: Lab) =>
  readdirSync(lab.stateDir, { recursive: true, encoding: 'utf8' }).filter((path) => {
    const file = statSync(join(lab.stateDir, path), { throwIfNoEntry: false })
    return (
      file?.isFile() === true &&
      file.size < 10_000_000 &&
      readUnlessGone(join(lab.stateDir, path))?.includes(token)
    )
  })

test('the token for DA from a variable and the key from another directory go to the cluster, and come back from it', () =>
  withLab(3, async (lab) => {
    const key = join(lab.root, 'node-1/etc/ev-node/keys/signer.json')
    const inUsualPlace = (node: string) => join(lab.root, node, 'var/lib/ev-node/config/signer.json')
    await moveSettings(lab)
    const [signer, other] = [digest(key), digest(inUsualPlace('node-1'))]
    expect(other).not.toBe(signer)

    const { report, stderr } = await migrate(lab, 'cutover', 'commit')
    expect(report, stderr).toMatchObject({ outcome: 'migrated', state: 'gate.finish', nodesVoting: 3 })
    expect(['node-2', 'node-3'].map((node) => digest(inUsualPlace(node)))).toEqual([signer, signer])
    expect([digest(key), digest(inUsualPlace('node-1'))]).toEqual([signer, other])

    await goesOnAlone(lab, await lab.evha('rollback', '--json', ...confirm(lab, 'rollback')))
    expect([digest(key), digest(inUsualPlace('node-1'))]).toEqual([signer, other])
    expect(holders(lab).sort()).toEqual(['lab/da.token', 'lab/hosts/node-1/etc/ev-node/secrets.env'])
  }))
