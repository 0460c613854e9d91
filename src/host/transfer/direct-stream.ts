import { type Command, changes, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { bindOf, inletPath, keyDir, type PeerTarget, wordsOf } from './run-key.ts'

/**
 * The same command with its input from the inlet instead of the workstation. It opens both ends of the pipe, so that it
 * never blocks on a missing sender. The sender removes the name when it connects; from then on only the sender keeps
 * the stream open.
 */
export function fromInlet(spec: NodeSpec, command: Command): Command {
  return {
    ...command,
    says: `${command.says}, as they come from the source`,
    stdin: '',
    argv: sh('receive-stream.sh', { inlet: inletPath(spec) }, ...command.argv),
  }
}

/** Where a stream goes from the source, and how fast. */
export interface Sending {
  readonly ways: readonly PeerTarget[]
  /** Limits the reading, however many peers receive it; 0: no limit. */
  readonly bytesPerSecondMax: number
}

/**
 * Sends the output of a command on the source into the peers' inlets, reading it once, at the pace of the slowest.
 * Prints `bytes N` each second, then `to NAME EXIT WHY` for each peer, and exits as the command did. A peer that breaks
 * off is left behind. When nobody reads the output any more, evha is gone and everything ends.
 */
export function sendOn(spec: NodeSpec, command: Command, { ways, bytesPerSecondMax }: Sending): Command {
  return changes(
    `${command.says} and send them to ${ways.map((way) => way.name).join(', ')}`,
    sh(
      'send-stream.sh',
      { dir: keyDir(spec), bind: bindOf(spec), limit: Math.floor(bytesPerSecondMax), count: ways.length },
      ...ways.flatMap(wordsOf),
      ...command.argv,
    ),
    { timeoutMs: command.timeoutMs, ...(command.stdin === undefined ? {} : { stdin: command.stdin }) },
  )
}

/** How the stream to one peer ended on the source; `why` is ssh's last line. */
export interface Arrival {
  readonly exitCode: number
  readonly why: string
}

/** Takes the output of `sendOn` as it comes; `onBytes` gets the number of bytes read so far. */
export function sentReader(onBytes: (bytes: number) => void) {
  let rest = ''
  const arrivals = new Map<string, Arrival>()
  const line = (text: string): void => {
    const bytes = /^bytes (\d+)$/.exec(text)?.[1]
    if (bytes !== undefined) onBytes(Number(bytes))
    const [, name, code, why = ''] = /^to (\S+) (\d+) ?(.*)$/.exec(text) ?? []
    if (name !== undefined) arrivals.set(name, { exitCode: Number(code), why: why.trim() })
  }
  return {
    add(text: string): void {
      const lines = (rest + text).split('\n')
      rest = lines.pop() ?? ''
      for (const one of lines) line(one)
    },
    arrivals: arrivals as ReadonlyMap<string, Arrival>,
  }
}
