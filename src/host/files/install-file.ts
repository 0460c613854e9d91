import { hash } from 'node:crypto'
import type { FileToSend } from '../../remote/remote.ts'
import { runOk, stuck } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { digests, makeDirs, readDigests } from './files.ts'

/** A file that evha installs. */
export interface InstalledFile {
  readonly path: string
  readonly text: string
  readonly mode: number
  readonly owner: string
}

/** The first of these files that is missing or different; null when all are right. */
export async function notAsInstalled(
  context: CommonContext,
  host: Host,
  files: readonly InstalledFile[],
): Promise<string | null> {
  const found = readDigests(await runOk(context, host, digests(files.map((file) => file.path))))
  return files.find((file) => found.get(file.path) !== hash('sha256', file.text))?.path ?? null
}

/** Installs files one after the other, directories first. */
export async function installInOrder(
  context: CommonContext,
  host: Host,
  files: readonly (Omit<InstalledFile, 'text'> & { readonly text: FileToSend['content'] })[],
): Promise<void> {
  const { spec, remote } = host
  const dirs = [...new Set(files.map((file) => file.path.replace(/\/[^/]*$/, '')))]
  await runOk(context, host, makeDirs('0755', '', dirs))
  for (const file of files) {
    const sent = await remote.send(
      { content: file.text, mode: file.mode, ...(file.owner === '' ? {} : { owner: file.owner }) },
      file.path,
      context.signal,
    )
    if (sent.kind !== 'finished' || sent.exitCode !== 0)
      throw stuck(
        `${spec.name}: ${file.path} could not be written: ${sent.kind === 'finished' ? sent.stderr.trim() : sent.message}`,
      )
  }
}
