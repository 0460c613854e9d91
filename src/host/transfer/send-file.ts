import { type Command, reads, script } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { stuck } from '../../step/run-command.ts'
import type { Host, StepContext } from '../../step/step.ts'
import { type ReceivedFile, receiveFile } from './receive-file.ts'

/** A file of one host that others get unchanged. */
export interface SentFile extends Pick<ReceivedFile, 'name' | 'sha256'> {
  /** Or a command that prints it. */
  readonly path: string | Command['argv']
  readonly timeoutMs?: number
  /** Where it goes on a host, and who owns it there. */
  readonly to: (spec: NodeSpec) => Omit<ReceivedFile, 'name' | 'sha256'>
}

/** In the place of a digest from which a secret could be guessed: it leads the stream, and is in no command or log. */
export const digestInStream = '-'

/** Sends it through a pipe to all of them at once. Throws when it did not arrive whole. */
export async function sendFile(
  { ops, signal }: Pick<StepContext, 'ops' | 'signal'>,
  from: Host,
  hosts: readonly Host[],
  { name, sha256, path, to, ...limit }: SentFile,
): Promise<void> {
  const read: Command['argv'] =
    typeof path !== 'string'
      ? path
      : script(
          `. no-links.sh\nopen_file "$1"\n${sha256 === digestInStream ? 'sha256sum < "$opened" | cut -d " " -f 1\n' : ''}exec cat -- "$opened"`,
          path,
        )
  const relayed = await ops.relay(
    { remote: from.remote, command: reads(`read ${name}`, read, { sensitive: true, ...limit }) },
    hosts.map(({ spec, remote }) => ({
      remote,
      command: { ...receiveFile({ name, sha256, ...to(spec) }), ...limit },
    })),
    signal,
  )
  if (relayed.from.kind === 'finished' && relayed.from.exitCode !== 0 && relayed.from.stderr.trim() !== '')
    throw stuck(`${from.spec.name}: ${name} could not be read: ${relayed.from.stderr.trim()}`)
  const failed = relayed.to.findIndex((end) => end.kind !== 'finished' || end.exitCode !== 0)
  if (failed !== -1) throw stuck(`${hosts[failed]?.spec.name}: ${name} did not arrive whole`)
}
