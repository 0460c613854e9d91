// No copy of key, passphrase or token that evha made stays on a host that has left.
import { expect } from 'vitest'
import { parse } from 'yaml'
import { mergeConfig } from '../../../src/evnode/config/config.ts'
import { readGenesis } from '../../../src/evnode/genesis.ts'
import { confirm, type Day, toTheEnd, unit } from './day.ts'
import { day } from './days.ts'
import { atStart } from './parts.ts'

const [passphrase, key] = ['/etc/ev-node/passphrase', '/var/lib/ev-node/config/signer.json']
const rollback = `rollback ${confirm('rollback')}`
const replace = `replace RUNBOOK ${confirm('replace')}`

/** The files of a host that have the content of the sequencer's key or passphrase. */
function secretsOn(today: Day, name: string): string[] {
  const secrets = [key, passphrase].map((path) => today.host('node-1').files.read(path))
  expect(secrets).not.toContain(null)
  const { files } = today.host(name)
  return [...files.all().keys()].filter((path) => secrets.includes(files.read(path))).sort()
}

/** evha brings the passphrase to these hosts; the others have the operator's. */
function withoutPassphrase(today: Day, ...names: string[]): void {
  today.set('copy.passphrase', true)
  for (const name of names) today.host(name).files.remove(passphrase)
}

async function removesThird(today: Day): Promise<void> {
  today.names(1, 2, 3)
  withoutPassphrase(today, 'node-3')
  await today.migrated()
  await today.runOnHost('node-3', `systemctl stop ${unit}`)
  today.names(1, 2, 4)
}

day("a rollback removes evha's copies, names the operator's, and a migration follows", async (today) => {
  withoutPassphrase(today, 'node-2')
  await today.migrated('at the finish gate')
  await today.runOnHost('node-2', `cp ${key} ${key}.evha-old; cp ${key} ${key}.bak`)
  expect((await today.expectExit(4, 'rollback')).said).toContain('`recover` needs a backup')
  const { leftBehind } = await today.run(5, rollback)
  expect(secretsOn(today, 'node-2')).toEqual([`${key}.bak`])
  expect(secretsOn(today, 'node-3')).toEqual([passphrase])
  expect(leftBehind.join('\n')).toMatch(/node-2: \S+signer.json.bak: .*\nnode-3: \S+passphrase: /)
  await today.expectExit(0, `migrate RUNBOOK ${toTheEnd}`)
})

day("the copies stay while the sequencer's own key is damaged", async (today) => {
  await today.migrated('at the finish gate')
  const damages = atStart(async () => {
    await today.nextBlock()
    await today.runOnHost('node-1', `echo damaged > ${key}`)
  })
  const { leftBehind } = await today.run(5, rollback, { seeSingleBlock: damages })
  expect(today.host('node-2').files.read(key)).toContain('pub_key')
  expect(leftBehind.join()).toContain(`node-2: ${key}: kept, because`)
})

day('a copy of a file that a setting names goes only if the sequencer has an equal one', async (today) => {
  const ring = '/etc/indexer/ring'
  await today.runOnHost(
    'node-1',
    `mkdir -p ${ring}; for name in equal damaged lost; do echo $name > ${ring}/$name; done
     echo 'indexer.ring: ${ring}' >> /var/lib/ev-node/config/evnode.yaml`,
  )
  today.set('settings', { 'indexer.ring': 'path' })
  await today.migrated('at the finish gate')
  await today.runOnHost('node-1', `: > ${ring}/damaged; rm ${ring}/lost`)
  const { leftBehind } = await today.run(5, rollback)
  const { files } = today.host('node-2')
  expect(['equal', 'damaged', 'lost'].filter((name) => files.exists(`${ring}/${name}`))).toEqual([
    'damaged',
    'lost',
  ])
  expect(leftBehind.filter((line) => line.includes(`node-2: ${ring}`))).toEqual([
    expect.stringMatching(/damaged.*: kept, because node-1 has no equal file/),
  ])
})

day('a recovery removes the copies, and a second one those of a host that was lost', async (today) => {
  withoutPassphrase(today, 'node-2', 'node-3')
  await today.migrated()
  await today.runOnHost('node-3', `systemctl stop ${unit}`)
  today.cutOff('node-3')
  const recover = `recover RUNBOOK ${confirm('recover')}`
  const { leftBehind } = await today.run(0, `${recover} --lost node-3`)
  expect(secretsOn(today, 'node-2')).toEqual([])
  expect(leftBehind.join()).toMatch(/node-3: not fenced.*key/)
  today.reconnect()
  await today.expectExit(0, recover)
  expect(secretsOn(today, 'node-3')).toEqual([])
})

day('the key of a new chain counts as a copy on every host', { isBare: true, hosts: 5 }, async (today) => {
  await today.expectExit(0, `bootstrap RUNBOOK ${confirm('bootstrap')}`)
  const genesis = today.host('node-1').files.read('/var/lib/ev-node/config/genesis.json')
  Object.assign(today.sim.chain, { proposer: readGenesis(genesis ?? '').proposerAddress })
  for (const name of ['node-4', 'node-5']) await today.runOnHost(name, `systemctl stop ${unit}`)
  today.set('nodes', parse(today.runbookText).nodes.slice(0, 3))
  today.sim.quorum = 2
  await today.expectExit(0, replace)
  expect([secretsOn(today, 'node-4'), secretsOn(today, 'node-5')]).toEqual([[], []])
})

for (const workstation of ['the same', 'another'])
  day(
    `a replacement from ${workstation} workstation clears the former member`,
    { hosts: 5 },
    async (today) => {
      await removesThird(today)
      // The guard and a gate's trial keep such copies in memory.
      for (const dir of ['guard/good', 'tried'].map((one) => `${today.host('node-3').spec.paths.run}/${one}`))
        await today.runOnHost('node-3', `mkdir -p ${dir}; cp ${passphrase} ${dir}/passphrase`)
      if (workstation === 'another') today.movesOn()
      expect((await today.expectExit(4, 'replace RUNBOOK')).said).toMatch(
        /stay node-1, node-2; node-\d leads.* leave node-3.*deletes its copies of the chain's key/,
      )
      await today.expectExit(0, `resume ${confirm('replace')}`)
      expect(secretsOn(today, 'node-3')).toEqual([])
      expect((await today.on('node-3', `systemctl start ${unit}`)).code).toBe(1)
      expect((await today.check(0)).findings.map(({ id }) => id)).not.toContain('former-member-has-key')
    },
  )

day('check warns of a former member that evha could not reach', { hosts: 5 }, async (today) => {
  await removesThird(today)
  today.cutOff('node-3')
  expect((await today.run(0, replace)).leftBehind.join()).toContain(`may still have the chain's key ${key}`)
  const warnings = async () =>
    (await today.check(0)).findings.filter(({ id }) => id === 'former-member-has-key')
  expect(await warnings()).toHaveLength(3)
  for (const { host, cure } of await warnings())
    await today.runOnHost(host, cure.split('on each member: ')[1] ?? '')
  expect(await warnings()).toEqual([])
})

day(
  "evha leaves a host alone that has another node at the former member's address",
  { hosts: 5 },
  async (today) => {
    await removesThird(today)
    const { files } = today.host('node-3')
    const config = '/var/lib/ev-node/config/evnode.yaml'
    files.write(config, files.read(config)?.replace(/node_id: .*/, 'node_id: other') ?? '')
    expect((await today.run(0, replace)).leftBehind.join()).toContain('has another node now')
    expect(files.exists(key)).toBe(true)
  },
)

day('a recovery says at its gate that one key will remain', async (today) => {
  await today.migrated()
  expect((await today.expectExit(4, 'recover RUNBOOK')).said).toContain('`recover` needs a backup')
})

const [config, unitFile, environment] = [
  '/var/lib/ev-node/config/evnode.yaml',
  `/etc/systemd/system/${unit}`,
  '/etc/ev-node/node.env',
]
const tokens = [
  'token-in-the-yaml-file',
  'token-in-a-flag-of-a-drop-in',
  'short-1',
  'token-in-the-environment',
]

/** The sequencer has a token in each kind of place. Without its environment file its unit is unclear. */
async function withTokens(today: Day): Promise<void> {
  const { files } = today.host('node-1')
  const [start = ''] = /^ExecStart=.*$/m.exec(files.read(unitFile) ?? '') ?? []
  files.write(config, mergeConfig(files.read(config) ?? '', { 'da.auth_token': tokens[0] ?? '' }).text)
  files.write(environment, `API_TOKEN=${tokens[3]}\nPACE=9s\n`)
  files.makeDirs(`${unitFile}.d`)
  files.write(
    `${unitFile}.d/10-own.conf`,
    `[Service]\nEnvironmentFile=-${environment}\nEnvironment=PUSH_SECRET=${tokens[2]}\nExecStart=
${start} --evnode.da.request_timeout \${PACE} --evnode.da.tx_signer.grpc_auth_token ${tokens[1]}\n`,
  )
  await today.runOnHost('node-1', 'systemctl daemon-reload')
}

/** The files of a host that have the bytes of a token. */
function tokensOn(today: Day, name: string): string[] {
  const { files } = today.host(name)
  return [...files.all().keys()]
    .filter((path) => tokens.some((one) => files.read(path)?.includes(one)))
    .sort()
}

day("a rollback leaves tokens only in the operator's files, and a migration follows", async (today) => {
  await withTokens(today)
  const own = `API_TOKEN=${tokens[3]}\nPACE=9s\n`
  today.host('node-3').files.write(environment, own)
  await today.migrated('at the finish gate')
  expect(tokensOn(today, 'node-2')).toEqual(expect.arrayContaining([config, unitFile, environment]))
  await today.runOnHost('node-2', `cp ${config} ${config}.evha-damaged; cp ${config} ${config}.bak`)
  await today.expectExit(5, rollback)
  expect([tokensOn(today, 'node-2'), tokensOn(today, 'node-3')]).toEqual([[`${config}.bak`], [environment]])
  const { files } = today.host('node-2')
  expect([files.exists(environment), files.read(unitFile)]).toEqual([
    false,
    expect.stringContaining(`EnvironmentFile=${environment}`),
  ])
  expect((await today.expectExit(0, `migrate RUNBOOK ${toTheEnd}`)).said).not.toContain('exists already')
  expect([files.read(environment), files.read(config)]).toEqual([
    own,
    expect.stringContaining(tokens[0] ?? ''),
  ])
})

day('an abort takes the tokens out of the edits that it keeps', async (today) => {
  await withTokens(today)
  await today.expectExit(4, 'migrate RUNBOOK')
  await today.runOnHost('node-2', `echo '# mine' >> ${config}`)
  await today.expectExit(5, 'abort')
  expect(today.host('node-2').files.read(`${config}.evha-edited`)).toContain('# mine')
  expect(tokensOn(today, 'node-2')).toEqual([])
})

day('a recovery leaves no token but the last copy of one, and a second recovery follows', async (today) => {
  await withTokens(today)
  await today.migrated()
  await today.runOnHost('node-3', `echo OWN_TOKEN=only-here >> ${environment}; systemctl stop ${unit}`)
  today.cutOff('node-3')
  const recover = `recover RUNBOOK ${confirm('recover')}`
  await today.expectExit(0, `${recover} --lost node-3`)
  expect(tokensOn(today, 'node-2')).toEqual([])
  today.reconnect()
  const { leftBehind } = await today.run(0, recover)
  expect(tokensOn(today, 'node-3')).toEqual([])
  expect(today.host('node-3').files.read(environment)).toContain('OWN_TOKEN=only-here')
  expect(leftBehind.join('\n')).toContain(`node-3: ${environment}: may hold a secret that node-1 lacks`)
})

day(
  "a former sequencer that is replaced keeps tokens only in the operator's files",
  { hosts: 5 },
  async (today) => {
    today.names(1, 2, 3)
    await withTokens(today)
    await today.migrated()
    await today.runOnHost('node-1', `systemctl stop ${unit}`)
    today.names(2, 3, 4)
    today.set('source', 'node-2')
    await today.expectExit(0, replace)
    expect(tokensOn(today, 'node-1')).toEqual([environment])
  },
)
