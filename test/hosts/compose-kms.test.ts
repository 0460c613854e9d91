// @module-tag safety
// A sequencer in Compose whose key a KMS holds. The stand-in's KMS is the file of its credentials.
import { writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import { openSigner } from '../../lab/standin/keys.ts'
import { scratch } from '../journal/scratch.ts'
import { oneChain } from './blocks.ts'
import { stack, writeRunbook } from './compose-stack.ts'
import { confirm, did, type Hosts, migrate, realNode, signedTwice, until, withHosts } from './hosts.ts'
import { composeTest } from './hosts-test.ts'

const secret = 'a-dummy-secret-of-the-test'
const copied = '/etc/ev-node/aws_shared_credentials_file'
const flags = ['signer_type=kms', 'kms.provider=aws', 'kms.aws.key_id=arn:aws:kms:eu-west-1:1:key/test']

const override = `services:
  ${stack.service}:
    entrypoint: [/bin/sh, /entrypoint.sh]
    command: start ${flags.map((one) => `--evnode.signer.${one}`).join(' ')}
    environment:
      AWS_SHARED_CREDENTIALS_FILE: /secrets/kms.json
      AWS_SECRET_ACCESS_KEY: ${secret}
      AWS_EC2_METADATA_DISABLED: "true"
    volumes: [./kms.json:/secrets/kms.json:ro, ./entrypoint.sh:/entrypoint.sh:ro]
`

async function intoKms(hosts: Hosts): Promise<void> {
  const inFolder = (command: string, input = '') =>
    did(hosts, 'node-1', `cd ${stack.folder} && ${command}`, input)
  const inside = `docker exec ${stack.container}`
  const signer = await inFolder(`${inside} cat /root/.testapp/config/signer.json`)
  const dir = scratch()
  writeFileSync(`${dir}/signer.json`, signer.stdout)
  await inFolder(
    'cat > kms.json',
    JSON.stringify({ seed: openSigner(dir, stack.passphrase).seed.toString('hex') }),
  )
  await inFolder(
    `${inside} cat /usr/bin/entrypoint.sh | sed '/signer.json/d; s/ --evnode.signer.passphrase_file [^"]*//' > entrypoint.sh`,
  )
  await inFolder(`${inside} rm /root/.testapp/config/signer.json`)
  await inFolder('cat > docker-compose.override.yml && docker compose up -d', override)
  await until('its blocks', async () => {
    const { stdout } = await inFolder(`docker logs ${stack.container} 2>&1`)
    return stdout.includes('produced block') || undefined
  })
}

composeTest(
  'members sign with the KMS, and so does the way back without the project',
  { tags: 'shard-12', skip: realNode },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await intoKms(hosts)
        await writeRunbook(hosts, '--yes')
        const right = (await did(hosts, 'node-1', `cat ${copied}`)).stdout
        const giveNode3 = (text: string) =>
          did(hosts, 'node-3', `install -D -m 600 /dev/stdin ${copied}`, text)
        await giveNode3(right.replace('{', '{"denied":true,'))
        const refused = await migrate(hosts, 'cutover', 'commit')
        expect(refused.stderr.replace(/\s+/g, ' ')).toMatch(
          /node-3: \S+ cannot sign with the KMS: AccessDenied/,
        )

        await giveNode3(right)
        const moved = await hosts.evha('resume', ...confirm(hosts, 'cutover', 'commit'))
        expect(moved.code, moved.stderr).toBe(4)
        await oneChain(hosts, hosts.names)
        for (const host of hosts.names) {
          expect((await did(hosts, host, 'docker exec ev-node-member env')).stdout).toContain(secret)
          const modes = await did(hosts, host, `stat -c %a ${copied} /opt/ev-node/docker-compose.yml`)
          expect(modes.stdout).toBe('600\n600\n')
          expect((await did(hosts, host, 'docker ps --all')).stdout).not.toContain('trial')
        }
        expect((await hosts.evha('report', '--commands')).stdout).not.toContain(secret)

        await did(hosts, 'node-1', `mv ${stack.folder} ${stack.folder}.moved`)
        const back = await hosts.evha('rollback', ...confirm(hosts, 'rollback'))
        expect(back.code, back.stderr).toBe(5)
        expect((await did(hosts, 'node-1', 'docker logs ev-node-member-single 2>&1')).stdout).toContain(
          'produced block',
        )
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true },
    ),
)
