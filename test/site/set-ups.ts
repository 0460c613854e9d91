import { spawnSync } from 'node:child_process'
import { type Release, releaseIn } from '../../lab/standin/release.ts'
import { type Lab, startLab } from '../embedded/lab.ts'
import { type Hosts, startHosts, type Wish } from '../hosts/hosts.ts'
import type { SetUp } from './journey.ts'
import type { Site } from './site.ts'

/** `script/test` sets both variables after `script/hosts able`. */
export const hasDocker = process.env['EVHA_DOCKER'] !== undefined
const hasHosts = process.env['EVHA_HOSTS'] === '1'

export const onHosts = (count: 3 | 5, wish: Wish = {}): SetUp<Hosts> => ({
  isPossible: hasHosts && (wish.compose !== true || hasDocker),
  start: () => startHosts(count, { evhaMs: 600_000, onMs: 120_000, ...wish }),
})

/** `options` are those of `evha lab up`. */
export const onLab = (count: 3 | 5 | 7, ...options: string[]): SetUp<Lab> => ({
  isPossible: true,
  start: () => startLab(count, ...options),
})

const variable = 'EVHA_STANDIN_RELEASE'
const oldRelease = () => process.env[variable] || 'v1.2.3'

/**
 * The same set-up with the stand-in as v1.2.3, unless the environment names a release. That one has faults that later
 * releases fixed, and evha up to 0.7.0 cannot stop a sequencer of v1.5.0 or later.
 */
export const withOldNode = <S extends Site>({ isPossible, start }: SetUp<S>): SetUp<S> => ({
  isPossible,
  start: () => {
    const before = process.env[variable] ?? ''
    process.env[variable] = oldRelease()
    // After the start the hosts have the release in their binary.
    return start().finally(() => {
      process.env[variable] = before
    })
  },
})

/** The release that such a set-up runs. A real node says it itself, and one without a stamp counts as today's. */
export function releaseOfOldNode(): Release {
  const binary = process.env['EVHA_NODE_BIN']
  if (!binary) return releaseIn({ [variable]: oldRelease() })
  const { stdout } = spawnSync(binary, ['version'], { encoding: 'utf8', timeout: 60_000 })
  return releaseIn({ [variable]: /v\d+\.\d+\.\d+/.exec(stdout)?.[0] })
}

export const onlyIf = <S extends SetUp<Lab | Hosts>>(isPossible: boolean, setUp: S): S => ({
  ...setUp,
  isPossible: isPossible && setUp.isPossible,
})
