import { type Lab, startLab } from '../embedded/lab.ts'
import { type Hosts, startHosts, type Wish } from '../hosts/hosts.ts'
import type { SetUp } from './journey.ts'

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

export const onlyIf = <S extends SetUp<Lab | Hosts>>(isPossible: boolean, setUp: S): S => ({
  ...setUp,
  isPossible: isPossible && setUp.isPossible,
})
