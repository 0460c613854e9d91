import { readFileSync, statSync } from 'node:fs'
import type { Command } from 'commander'
import { EvhaError, usage } from '../../../base/errors.ts'
import { peerIdOf } from '../../../evnode/peer-id.ts'
import { explain } from '../../help.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Act } from '../../result.ts'

/** A node_key.json has some 200 bytes; a larger file is not one. */
const bytesMax = 64 * 1024

/** `evha peer-id FILE` */
export function addPeerId(program: Command, act: Act): void {
  explain(program.command('peer-id'), "print the libp2p peer id of a node's node_key.json", [
    ['evha peer-id config/node_key.json', 'print only the id'],
  ])
    .argument('<file>', 'a node_key.json')
    .action((file: string) =>
      act(() => {
        const peerId = peerIdOf(readKeyFile(file), file)
        return { exitCode: 0, json: jsonOf('peerId', { peerId }), text: `${peerId}\n` }
      }),
    )
}

function readKeyFile(path: string): string {
  try {
    if (statSync(path).size > bytesMax) throw unreadable(`${path} is too large to be a node_key.json`)
    return readFileSync(path, 'utf8')
  } catch (cause) {
    if (cause instanceof EvhaError) throw cause
    const code = (cause as NodeJS.ErrnoException).code
    throw unreadable(`${path} cannot be read: ${code === 'ENOENT' ? 'there is no such file' : String(code)}`)
  }
}

const unreadable = (message: string) =>
  usage(message, 'give the path of config/node_key.json in the home of a node')
