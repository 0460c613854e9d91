import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { type AdminCall, batchOf, rethFiles } from '../../evnode/reth-network.ts'
import { type Splice, spliced } from '../../evnode/reth-settings.ts'
import { sha256 } from '../../host/source-files.ts'

/** The IPC socket of a client, by the client's own name for it. */
export interface Socket {
  readonly pid: number
  readonly path: string
}

export const overSocket = ({ pid, path }: Socket, calls: readonly AdminCall[]): Command['argv'] =>
  sh('ask-client-socket.sh', { pid, path, request: batchOf(calls) })

/** Neither file belongs in a log: one is a key, the other is the operator's. */
export const readClientFile = (pid: number, name: string) =>
  reads(
    `read ${name} of the execution client`,
    script('. client-directory.sh\nopen_data "$1" "$2"\nread_data "$3"', String(pid), rethFiles.open, name),
    { sensitive: true },
  )

export const changeSettings = (pid: number, toml: string, change: Splice) =>
  changes(
    `write the peers of the execution client into its ${rethFiles.settings}`,
    sh('splice-client-file.sh', {
      pid,
      open: rethFiles.open,
      name: rethFiles.settings,
      was: sha256(toml),
      becomes: sha256(spliced(toml, change)),
      from: change.from,
      to: change.to,
      text: change.text,
    }),
  )
