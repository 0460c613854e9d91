import { replayMsPerBlock } from '../../src/evnode/execution.ts'
import { type App, databaseOf } from './app.ts'
import { type Release, releaseIn } from './release.ts'

/** The lab's settings for a stand-in, which the real node does not have. */
export interface StandinEnvironment {
  /** Divides the documented waits (P2P retry, DA batch). */
  readonly speed: number
  /**
   * Spares a cluster the real node's faults that an ordinary kill or restart meets by chance. True in a fast lab, which
   * runs no guard, and whose short blocks make that chance large (docs/dev/stand-in.md).
   */
  readonly lenient: boolean
  /** A leader that loses the leadership never ends, as the real one now and then. */
  readonly hangs: boolean
  /** Goes into the state root, as a build that computes another state. */
  readonly stateVersion: string
  /** Connect to nothing and listen nowhere, as in a private network. */
  readonly privateNetwork: boolean
  /** The node's application in this process. */
  readonly app: App
  /** The release of ev-node that it plays. */
  readonly release: Release
  /** Name of the database in `db_path`. */
  readonly db: string
  /** How long the replay of a block takes, besides the execution client's own work. */
  readonly replayMs: number
  /**
   * The same for a full node that follows. 0 in a fast lab, where a busy machine would never catch up with blocks of
   * 100 ms.
   */
  readonly followMs: number
  /** How far this host's clock is ahead (+) or behind (-), in ms. */
  readonly clockOffsetMs: number
  /** All environment variables, because some of them change a node's settings (node.md: Environment). */
  readonly variables: Readonly<NodeJS.ProcessEnv>
}

export function standinEnvironment(env: NodeJS.ProcessEnv, app: App): StandinEnvironment {
  const wished = Number(env['EVHA_STANDIN_SPEED'] ?? '1')
  const speed = wished >= 1 && wished <= 100 ? wished : 1
  return {
    app,
    release: releaseIn(env),
    speed,
    lenient: speed > 1 && env['EVHA_STANDIN_STRICT'] !== '1',
    hangs: env['EVHA_STANDIN_HANGS'] === '1',
    stateVersion: env['EVHA_STANDIN_STATE_VERSION'] ?? '',
    privateNetwork: env['EVHA_STANDIN_PRIVATE_NETWORK'] === '1',
    db: env['EVHA_STANDIN_DB'] || databaseOf[app],
    replayMs: Number(env['EVHA_STANDIN_REPLAY_MS'] ?? replayMsPerBlock / speed) || 0,
    followMs: Number(env['EVHA_STANDIN_REPLAY_MS'] ?? (speed > 1 ? 0 : replayMsPerBlock)) || 0,
    clockOffsetMs: Number(env['EVHA_STANDIN_CLOCK_MS'] ?? '0') || 0,
    variables: env,
  }
}
