// `--image` and `--client-image`: each name must stand for one content, before any of them runs.

import { advice, cited, type Given, joined } from '../../../base/advice.ts'
import { quote } from '../../../base/quote.ts'
import { type FoundImage, findImage, imagesIn } from '../../../host/container/image-origin.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import { onEach, orNull, runOk } from '../../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../../step-kit/step.ts'
import { pointless } from '../../found.ts'
import { type AskedVersion, again } from './install-binary.ts'

type Asked = AskedVersion & { readonly client?: AskedVersion }

/** Empty in a dry run, and where no host has Docker. Absent in older journals. */
export interface ChosenImages {
  readonly node?: FoundImage | undefined
  readonly client?: FoundImage | undefined
}

/** `mayBeAway` are hosts that only might have the image. */
export async function chooseImages(
  context: StepContext,
  asked: Asked,
  mayBeAway: readonly Host[] = [],
): Promise<ChosenImages> {
  const nodes = await findOrPullImages(context, asked.image, mayBeAway)
  const clients = await findOrPullImages(context, asked.client?.image, mayBeAway)
  if (nodes.length < 2 && clients.length < 2) return { node: nodes[0], client: clients[0] }
  const differences = [differing(asked.image, nodes), differing(asked.client?.image, clients)].flat()
  const commands = choicesIn(asked, nodes).flatMap((ofNode) =>
    choicesIn(asked.client, clients).map((ofClient) => {
      const options = Object.fromEntries(optionsOf({ ...asked, ...ofNode.asked, client: ofClient.asked }))
      const which = [...ofNode.origins, ...ofClient.origins].join(' with that of the client ')
      return advice`for the image ${which}: ${cited('restart', options)}`
    }),
  )
  throw pointless(
    `${differences.join('. ')}. evha has moved no tag, and has run none of them`,
    advice`no node was restarted; ${cited('abort')} ends this restart; then type, ${joined(commands, '; or ')}`,
  )
}

async function findOrPullImages(context: StepContext, name: string | undefined, mayBeAway: readonly Host[]) {
  if (name === undefined) return []
  const answers = await onEach(context.nodes, async (host) => {
    const find = () => runOk(context, host, findImage(name))
    return (await (mayBeAway.includes(host) ? orNull(context, find) : find())) ?? ''
  })
  const { images, refusal } = imagesIn(name, answers)
  const hasDocker = Object.values(answers).some(Boolean)
  if (images.length === 0 && hasDocker)
    throw pointless(
      `no host has ${name}${refusal && `, and none can pull it: ${refusal}`}`,
      again('an image that one host has or can pull'),
    )
  return images.length > 1 || refusal === ''
    ? images
    : images.map((one) => ({ ...one, origin: `${one.origin}; no registry gave an image: ${refusal}` }))
}

const differing = (name: string | undefined, images: readonly FoundImage[]) =>
  images.length < 2
    ? []
    : `${name} stands for ${images.length} different images: ${images.map(({ origin }) => `one ${origin}`).join('; ')}`

const choicesIn = (asked: AskedVersion | undefined, images: readonly FoundImage[]) =>
  images.length < 2
    ? [{ asked, origins: [] }]
    : images.map(({ onlyName, origin }) => ({
        asked: { ...asked, image: onlyName },
        origins: [origin.replace(/,.*/, '')],
      }))

/** The options of `evha restart` that were read into `asked`. */
const optionsOf = (asked: object, prefix = ''): (readonly [option: string, value: Given[string]])[] =>
  Object.entries(asked).flatMap(([key, value]: [string, unknown]) => {
    const option = prefix + key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
    if (typeof value === 'string') return [[option, quote(value)]]
    if (typeof value !== 'object' || value === null) return value === true ? [[option, true]] : []
    if (key === 'client') return optionsOf(value, 'client-')
    if (key === 'config') return [[option, Object.entries(value).map((setting) => quote(setting.join('=')))]]
    if (Array.isArray(value)) return [[key === 'flags' ? 'client-flag' : option, value.map(quote)]]
    return 'path' in value ? [[option, quote(String(value.path))]] : []
  })

/** For a gate. `name` is the one that the operator typed. */
export const imageRow = (label: string, name: string | undefined, found: FoundImage | undefined) =>
  (name === undefined
    ? []
    : [
        [
          label,
          found === undefined
            ? name
            : `${name}, ${found.origin}${found.image === name ? '' : `; it runs as ${found.image}`}`,
        ],
      ]) satisfies GateEvidence['evidence']
