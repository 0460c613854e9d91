import { hash } from 'node:crypto'
import { readGenesis } from '../evnode/genesis.ts'
import { runExact } from '../step-kit/run-command.ts'
import type { Host, StepContext } from '../step-kit/step.ts'
import { readFile } from './files/files.ts'
import { type NodeFiles, readNodeFiles } from './systemd/started-node.ts'
import { genesisPath } from './systemd/unit-files.ts'

/** The live files of the source. They are read when needed and never kept, because the config may hold a token. */
export interface SourceFiles extends NodeFiles {
  readonly genesisText: string
}

export async function readSourceFiles(context: StepContext, source: Host): Promise<SourceFiles> {
  const [node, genesisText] = await Promise.all([
    readNodeFiles(context, source),
    runExact(context, source, readFile(genesisPath(source.spec))),
  ])
  return { ...node, genesisText }
}

export const genesisOf = (files: Pick<SourceFiles, 'genesisText'>) => readGenesis(files.genesisText)

export const sha256 = (text: string | Buffer) => hash('sha256', text)
