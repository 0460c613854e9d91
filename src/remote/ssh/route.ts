import { existsSync } from 'node:fs'
import { usage } from '../../base/errors.ts'
import { askedOnce } from './asked-once.ts'
import { expandHome } from './login.ts'
import { certificatesOf } from './own/certificates.ts'
import { type AskedLogin, loginWords, sshSettings } from './settings.ts'
import type { PassphraseOf, SshTarget } from './target.ts'

/** The login from the runbook, which overrides the operator's ssh configuration. */
export interface WrittenLogin extends AskedLogin {
  readonly identityFile?: string
  readonly knownHostsFile?: string
  readonly sudo?: false
}

interface Route {
  /** The host's name in the runbook. */
  readonly name: string
  readonly passphraseOf?: PassphraseOf
  readonly configFile?: string
}

/** The most jump hosts; a configuration may also jump in a circle. */
const hopsMax = 5

/**
 * The login for a host: first the runbook's settings, then those of the operator's ssh, with jump hosts. Each jump host
 * has its own settings, and its key is checked.
 */
export async function sshRoute(login: WrittenLogin, route: Route): Promise<SshTarget> {
  return targetOf(login, route, hopsMax)
}

async function targetOf(login: WrittenLogin, route: Route, hopsLeft: number): Promise<SshTarget> {
  if (hopsLeft === 0)
    throw usage(
      `${route.name}: the ssh configuration jumps over more than ${hopsMax - 1} hosts, or in a circle`,
      `inspect ProxyJump in: ssh -G ${login.host}`,
    )
  const settings = await sshSettings(login, route.configFile)
  const { identityFile, knownHostsFile } = login
  const through = await throughHops(settings.jumps, route, hopsLeft)
  const { agent, hostKeyAlias } = settings
  const target: SshTarget = {
    name: route.name,
    host: settings.host,
    port: settings.port,
    user: settings.user,
    identityFiles: identityFile === undefined ? thereAre(settings.identityFiles) : [identityFile],
    certificateFiles: settings.certificateFiles,
    knownHostsFiles: knownHostsFile === undefined ? settings.knownHostsFiles : [knownHostsFile],
    identitiesOnly: identityFile !== undefined || settings.identitiesOnly,
    ...(login.sudo === undefined ? {} : { sudo: login.sudo }),
    ...(agent === undefined ? {} : { agent }),
    ...(hostKeyAlias === undefined ? {} : { hostKeyAlias }),
    ...(route.passphraseOf === undefined ? {} : { passphraseOf: askedOnce(route.passphraseOf) }),
    ...(through === undefined ? {} : { through }),
  }
  const isNeeded =
    settings.hasProxyCommand || certificatesOf(target).length > 0 || through?.own?.isNeeded === true
  return {
    ...target,
    own: { words: [...fileWords(login), ...loginWords(login, route.configFile)], isNeeded },
  }
}

/** The runbook's files take the place of the configuration's. */
function fileWords({ identityFile, knownHostsFile }: WrittenLogin): string[] {
  const option = (key: string, path: string) => [
    '-o',
    `${key}="${expandHome(path).replace(/["\\]/g, '\\$&').replaceAll('%', '%%')}"`,
  ]
  return [
    ...(identityFile === undefined
      ? []
      : [...option('IdentityFile', identityFile), '-o', 'IdentitiesOnly=yes']),
    ...(knownHostsFile === undefined
      ? []
      : [...option('UserKnownHostsFile', knownHostsFile), '-o', 'GlobalKnownHostsFile=/dev/null']),
  ]
}

/** The last jump host with the ones before it. Only the first may have jumps of its own, as in ssh. */
async function throughHops(
  jumps: readonly AskedLogin[],
  route: Route,
  hopsLeft: number,
): Promise<SshTarget | undefined> {
  let through: SshTarget | undefined
  for (const jump of jumps) {
    const hop = await targetOf(
      jump,
      { ...route, name: `${jump.host}, the jump host for ${route.name}` },
      hopsLeft - 1,
    )
    through = through === undefined ? hop : { ...hop, through }
  }
  return through
}

/** ssh names its usual files whether they exist or not. */
function thereAre(files: readonly string[]): readonly string[] {
  return files.filter((file) => existsSync(expandHome(file)))
}
