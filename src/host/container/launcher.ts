import { shellFile, withLibraries } from '../../base/shell-files.ts'

/** The launcher's verbs for evha, which no node has. */
export const launcherVerbs = {
  /** Prints image id, image, program and home of the member's container, and whether it runs. */
  about: 'evha-about',
  /** Makes the member's container with the following words and starts it waiting. */
  make: 'evha-make',
  /** Fails when Docker or Compose cannot run the image; prints `spare` when the operator's own container would not start. */
  wayBack: 'evha-way-back',
  /** The service of a socket: passes its connections to a port of another container. */
  reach: 'evha-reach',
  end: 'evha-end',
} as const

/** In the launcher's directory; Compose reads both YAML files by itself. */
export const containerFiles = (dir: string) => ({
  compose: `${dir}/docker-compose.yml`,
  /**
   * Lines: project, service and folder of the operator's own container, the place of its data, the address for its RPC,
   * and its present one.
   */
  held: `${dir}/held`,
  /** Lines `LISTEN INSIDE`: more ports of the host that lead into the operator's own container. */
  forwards: `${dir}/forwards`,
  /** Lines `network NAME ALIAS…` and `port PORT TARGET`: how other containers reached it, and where a member answers. */
  names: `${dir}/names`,
  /** The data for `evha attach --undo`, as JSON. */
  attached: `${dir}/attached.json`,
  /** The command line of the operator's own container, with a NUL after each word. */
  heldWords: `${dir}/held-words`,
  /** The id of the operator's own container when a secret lay in no volume: one that is made again would lack it. */
  only: `${dir}/only`,
  /** The content of the image that the last `evha restart --image` asked for. */
  wanted: `${dir}/wanted`,
  /** While this file exists, a killed launcher leaves its container running. */
  letGo: `${dir}/let-go`,
})

/** Leads to the data of the operator's container only while a unit starts it; a reboot removes it. */
export const doorOf = (dir: string) => `/run/${dir.slice(dir.lastIndexOf('/') + 1)}.door`

export const memberContainer = (dir: string) => `${dir.slice(dir.lastIndexOf('/') + 1)}-member`

/**
 * Takes the place of the node's program on a host where the node runs in a container. Units, trials and questions call
 * it like the node, and it does the same there. So everything that works for a unit (permits, stops, logs, dead-man
 * switches) works for a container.
 * - `start` with the words of `held-words` starts the operator's own container, or attaches to it when it already runs.
 *   When that container cannot start, the sequencer runs in one like a member's.
 * - `start` on the member's home starts the container of docker-compose.yml, which was made before with the same words.
 * - `start` on that home with `withoutRaftWord` runs in a container like that one, which needs no permit of a member.
 * - `start` from a private network is a trial: the container gets no network except these addresses.
 * - `start` on another home is a full node beside the member, in a container that is named after that home.
 * - With `EVHA_SIGNS_IN` any verb is the trial of a KMS: it has the member's credentials, and that directory.
 * - Everything else is a question to the program of the image.
 */
export const launcherText = () => withLibraries(shellFile('launcher.sh'))
