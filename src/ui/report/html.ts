import { printable } from '../printable.ts'
import { withoutSecrets } from '../without-secrets.ts'

/**
 * A complete piece of HTML. `html` makes it from text, which it escapes; only evha's own constants are passed in
 * directly.
 */
export class Html {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

type HtmlContent = string | number | Html | readonly Html[]

/** HTML from a template; inserted values are escaped as text, unless they are Html. */
export function html(pieces: TemplateStringsArray, ...parts: readonly HtmlContent[]): Html {
  return new Html(pieces.map((piece, i) => piece + (i < parts.length ? textOf(parts[i]) : '')).join(''))
}

function textOf(part: HtmlContent | undefined): string {
  if (part instanceof Html) return part.text
  if (Array.isArray(part)) return part.map((one: Html) => one.text).join('')
  return escaped(String(part ?? ''))
}

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
}

/** Any text for a page, without secrets and markup; line breaks stay. */
function escaped(text: string): string {
  return withoutSecrets(text)
    .split('\n')
    .map(printable)
    .join('\n')
    .replace(/[&<>"']/g, (sign) => entities[sign] ?? '')
}

export const nothing = new Html('')
