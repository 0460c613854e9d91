/** The release of ev-node that the stand-in plays, unless `EVHA_STANDIN_RELEASE` names another. */
export const usualRelease = 'v1.6.0'

/** What the stand-in does differently from v1.2.3, each with the release that brought it (node.md: Version). */
const changes = {
  txSignerFlags: 'v1.3.0',
  announceFlag: 'v1.4.1',
  flushAtStop: 'v1.5.0',
  marksByHash: 'v1.5.0',
  skipsIncluded: 'v1.5.0',
  compactorsFlag: 'v1.5.2',
  settingsFromEnvironment: 'v1.5.2',
  initKeepsAggregator: 'v1.5.2',
  rewindsDaReplay: 'v1.5.2',
  storeFlags: 'v1.6.0',
} as const
export type Change = keyof typeof changes

export interface Release {
  readonly name: string
  readonly has: (change: Change) => boolean
}

/** Throws for a name that is no release, because a test would otherwise pass on another node than it means. */
export function releaseIn(env: NodeJS.ProcessEnv): Release {
  const name = env['EVHA_STANDIN_RELEASE'] || usualRelease
  if (!/^v\d+\.\d+\.\d+$/.test(name))
    throw new Error(`EVHA_STANDIN_RELEASE is "${name}", but must name a release such as ${usualRelease}`)
  return { name, has: (change) => name.localeCompare(changes[change], 'en', { numeric: true }) >= 0 }
}

export const versionText = ({ name }: Release): string =>
  `stand-in for ev-node ${name}, made for the lab of evha: not the real node\n`
