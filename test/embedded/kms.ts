import { execFileSync } from 'node:child_process'
import { createPublicKey, sign } from 'node:crypto'
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect } from 'vitest'
import { hostFiles } from '../../lab/layout.ts'
import { openSigner, privateKeyOf } from '../../lab/standin/keys.ts'
import { trialChain } from '../../src/evnode/unit/signing-trial.ts'
import { runOnHost } from '../site/site.ts'
import type { Lab } from './lab.ts'

const arn = 'arn:aws:kms:eu-west-1:111122223333:key/of-the-test'

/** A KMS of the test: for the real node a server on loopback that speaks as AWS does, for the stand-in a file. */
export interface TestKms {
  /** What it does for a node that starts from now on. */
  becomes(state: 'right' | 'refusing' | 'another key'): void
}

/** Moves the key of the lab's sequencer into a KMS, and deletes its file and its passphrase on every host. */
export async function intoKms(lab: Lab): Promise<TestKms> {
  const { home, passphrase, units } = hostFiles(join(lab.root, 'node-1'))
  const right = lab.standIn
    ? openSigner(join(home, 'config'), readFileSync(passphrase, 'utf8')).seed
    : exportedSeed(home, passphrase)
  const file = join(lab.stateDir, 'kms.json')
  const now = { seed: right, denied: false }
  const becomes: TestKms['becomes'] = (state) => {
    now.seed = state === 'another key' ? Buffer.alloc(32, 7) : right
    now.denied = state === 'refusing'
    writeFileSync(`${file}.new`, JSON.stringify({ ...now, seed: now.seed.toString('hex') }))
    renameSync(`${file}.new`, file)
  }
  becomes('right')
  const environment = {
    AWS_ENDPOINT_URL_KMS: await served(right, now),
    AWS_ACCESS_KEY_ID: 'dummy',
    AWS_SECRET_ACCESS_KEY: 'dummy',
    AWS_EC2_METADATA_DISABLED: 'true',
    ...(lab.standIn ? { AWS_SHARED_CREDENTIALS_FILE: file } : {}),
  }
  const variables = join(lab.stateDir, 'kms.env')
  writeFileSync(
    variables,
    Object.entries({ ...environment, KEY: arn })
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  )
  const flags = ['signer_type=kms', 'kms.provider=aws', 'kms.aws.region=eu-west-1', 'kms.aws.key_id=${KEY}']
  const unit = join(units, 'ev-node.service')
  writeFileSync(
    unit,
    readFileSync(unit, 'utf8')
      .replace(/--evnode.signer.passphrase_file \S+/, () =>
        flags.map((one) => `--evnode.signer.${one}`).join(' '),
      )
      .replace('[Service]', `[Service]\nEnvironmentFile=${variables}`),
  )
  writeFileSync(lab.runbook, readFileSync(lab.runbook, 'utf8').replace(/^ *passphraseFile:.*\n/gm, ''))
  rmSync(join(home, 'config', 'signer.json'))
  for (const { dir } of lab.hosts) rmSync(hostFiles(dir).passphrase)
  await runOnHost(lab, 'node-1', 'systemctl daemon-reload && systemctl restart ev-node.service')
  const answers = () =>
    fetch(`http://${lab.hosts[0]?.rpc}/health/live`).then(
      ({ ok }) => ok,
      () => false,
    )
  await expect.poll(answers).toBe(true)
  return { becomes }
}

/** The hosts of the lab that have a key file. */
export const withKeyFile = (lab: Lab) =>
  lab.hosts
    .filter(({ dir }) => existsSync(join(hostFiles(dir).home, 'config', 'signer.json')))
    .map(({ name }) => name)

function exportedSeed(home: string, passphrase: string): Buffer {
  const args = ['keys', 'export', '--home', home, '--evnode.signer.passphrase_file', passphrase]
  const printed = execFileSync('sh', ['-c', '"$@" 2>&1', 'sh', process.env['EVHA_NODE_BIN'] ?? '', ...args], {
    encoding: 'utf8',
  })
  return Buffer.from(/[0-9a-f]{128}/.exec(printed)?.[0] ?? '', 'hex').subarray(0, 32)
}

/** The live sequencer keeps the right key, whatever `now` has for the others. */
async function served(
  right: Buffer,
  now: { readonly seed: Buffer; readonly denied: boolean },
): Promise<string> {
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const message = Buffer.from((JSON.parse(body) as { Message?: string }).Message ?? '', 'base64')
      const isTrial = message.includes(trialChain)
      const isDenied = isTrial && now.denied
      const answer = String(request.headers['x-amz-target']).endsWith('.Sign')
        ? { Signature: sign(null, message, privateKeyOf(isTrial ? now.seed : right)).toString('base64') }
        : {
            PublicKey: createPublicKey(privateKeyOf(now.seed))
              .export({ format: 'der', type: 'spki' })
              .toString('base64'),
          }
      response.writeHead(isDenied ? 400 : 200, { 'content-type': 'application/x-amz-json-1.1' })
      response.end(
        JSON.stringify(
          isDenied ? { __type: 'AccessDeniedException', message: 'no kms:Sign' } : { KeyId: arn, ...answer },
        ),
      )
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  // It serves all later stages, and ends with the process.
  server.unref()
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
