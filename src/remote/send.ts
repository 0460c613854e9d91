import { hash, randomBytes } from 'node:crypto'
import { basename } from 'node:path'
import { type Command, changes, sh } from '../base/command.ts'
import { limits } from '../base/limits.ts'
import { Secret } from '../base/secret.ts'
import type { FileToSend } from './remote.ts'

/** The slowest link for which the time limit is enough. */
const bytesPerSecondMin = 64 * 1024

/** The command that writes a file to a host: it checks the digest, syncs the file and renames it into place. */
export function sendCommand(file: FileToSend, path: string): Command {
  const bytes = file.content instanceof Secret ? file.content.reveal() : Buffer.from(file.content)
  const digest = hash('sha256', bytes)
  const temporary = `.${basename(path)}.evha-${randomBytes(6).toString('hex')}`
  const mode = file.mode.toString(8).padStart(4, '0')
  return changes(
    `install ${path} (${bytes.length} bytes, mode ${mode})`,
    sh('receive-sent-file.sh', {
      path,
      temporary,
      digest,
      mode,
      owner: file.owner ?? '',
    }),
    {
      stdin: file.content,
      timeoutMs: limits.commandTimeoutMs + Math.ceil((bytes.length / bytesPerSecondMin) * 1_000),
      sensitive: file.content instanceof Secret,
    },
  )
}
