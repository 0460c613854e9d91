// Which contents a name stands for, on the hosts and in its registry.

import { changes, sh } from '../../base/command.ts'
import { labelledLines } from '../labelled-lines.ts'
import { copyTimeoutMs, type ImageOnHost } from './image.ts'

/** One content under a name. Plain JSON, because it goes into the journal. */
export interface FoundImage extends ImageOnHost {
  /** Where it came from, with Docker's digest. */
  readonly origin: string
  /** A name that stands for this content alone. */
  readonly onlyName: string
}

export const findImage = (image: string) =>
  changes(`get ${image}, and move no tag`, sh('find-image.sh', { image }), { timeoutMs: copyTimeoutMs })

/** `answers` are those of `findImage`, by host. `refusal` is why the registry gave none of them an image. */
export function imagesIn(name: string, answers: Readonly<Record<string, string>>) {
  const all = (label: string) =>
    Object.entries(answers).flatMap(([on, answer]) => {
      const [image = '', content = '', digest = ''] = labelledLines(answer)(label).split(' ')
      return image === '' ? [] : { on, image, content, digest }
    })
  const [own, pulled] = [all('own'), all('registry')]
  const refusals = Object.values(answers).map((answer) => labelledLines(answer)('refused'))
  const refusal = pulled.length > 0 ? '' : (refusals.find(Boolean) ?? '')
  const images = [...pulled, ...own]
    .filter(({ content }, k, found) => found.findIndex((one) => one.content === content) === k)
    .map((found): FoundImage => {
      const { digest, ...where } = found
      if (pulled.includes(found))
        return {
          ...where,
          origin: `from the registry, digest ${digest}`,
          onlyName: name.includes('@') ? found.image : `${name}@${digest}`,
        }
      const hosts = own.flatMap(({ on, content }) => (content === found.content ? on : []))
      return { ...where, origin: `from ${hosts.join(' and ')}, digest ${digest}`, onlyName: found.image }
    })
  return { images, refusal }
}
