import { isMap, isSeq, parseDocument } from 'yaml'
import { isObject } from './json.ts'

/**
 * A compose file in which a service has one more volume. Null when the file is broken or does not define the service, and
 * when other services would inherit the volume.
 */
export function withVolume(text: string, service: string, volume: string): string | null {
  const document = parseDocument(text, { merge: true, logLevel: 'error' })
  const own = document.getIn(['services', service])
  if (document.errors.length > 0 || !isMap(own) || own.anchor !== undefined) return null
  const volumes = own.get('volumes')
  if (isSeq(volumes) && volumes.anchor !== undefined) return null
  const added = volume.replaceAll('$', () => '$$')
  try {
    const settings: unknown = own.toJS(document)
    // The list may come from an anchor, which other services share.
    const inherited = isObject(settings) && Array.isArray(settings['volumes']) ? settings['volumes'] : []
    if (isSeq(volumes)) volumes.add(added)
    else own.set('volumes', document.createNode([...inherited, added]))
    return document.toString({ lineWidth: 0, flowCollectionPadding: false })
  } catch {
    // The parser accepts an alias without its anchor.
    return null
  }
}
