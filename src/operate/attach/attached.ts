import * as z from 'zod'
import { advice, cited } from '../../base/advice.ts'
import { reads, script } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { quote } from '../../base/quote.ts'
import { containerFiles } from '../../host/container/launcher.ts'
import { heard, type NamedHost } from '../init/init-hosts.ts'

const attached = z.object({
  unit: z.string(),
  binary: z.string(),
  data: z.string(),
  place: z.string(),
  container: z.string(),
  restart: z.string(),
  secrets: z.string(),
})

/**
 * Prints what `attach` noted of the container under a unit, or a line `else NAME` for each other name with a container.
 */
const findAttached = (file: string) =>
  reads(
    'look for an attached container',
    script(
      `if [ -e "$1" ]; then exec cat -- "$1"; fi
for other in "\${1%/*/*}"/*/"\${1##*/}"; do
  if [ -e "$other" ]; then dir=\${other%/*}; echo "else \${dir##*/}"; fi
done`,
      file,
    ),
  )

/** What is attached on the host under the name of this directory. Throws EvhaError 'blocked' when nothing is. */
export async function readAttached(
  at: Pick<NamedHost, 'name' | 'remote'>,
  typed: string,
  directory: string,
): Promise<z.infer<typeof attached>> {
  const said = await heard(at, findAttached(containerFiles(directory).attached))
  if (said.startsWith('{')) return attached.parse(JSON.parse(said))
  const others = [...said.matchAll(/^else (.+)$/gm)].map(([, name = '']) => name)
  throw blocked(
    `${at.name}: no container is attached there as ${directory.slice(directory.lastIndexOf('/') + 1)}, so there is nothing to undo`,
    others.length === 0
      ? advice`${cited('attach', { host: quote(typed) })} attaches one`
      : `add the name of the one that is attached: ${others.map((name) => `--name ${name}`).join(' or ')}`,
  )
}
