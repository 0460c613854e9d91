import { type Command, changes, sh } from '../../base/command.ts'

/**
 * A file from another host that arrives through a pipe and never reaches the workstation's disk, argv, environment or
 * log.
 */
export interface ReceivedFile {
  /** Its name in log and plan. */
  readonly name: string
  readonly path: string
  readonly sha256: string
  /** `user` or `user:group`; '' for the login's own. root owns the file when the host does not know the user. */
  readonly owner: string
  /** Octal. */
  readonly mode: string
  /** The path of a mark that evha wrote this file, installed first: a file without a mark is not evha's to remove. */
  readonly mark: string
}

/** Written under a private name, compared by digest, then renamed, so that a torn copy never has the file's name. */
export const receiveFile = ({ name, path, sha256, owner, mode, mark }: ReceivedFile): Command =>
  changes(`receive ${name}`, sh('receive-file.sh', { path, sha256, owner, mode, mark }), { sensitive: true })
