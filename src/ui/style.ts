import { styleText } from 'node:util'

/** The part of a text stream that evha needs: stderr, stdout, or a test's. */
export interface TextSink {
  write(text: string): unknown
  readonly isTTY?: boolean | undefined
  readonly columns?: number | undefined
  readonly rows?: number | undefined
}

/** The few ways to highlight a word. Without colour each returns the text unchanged. */
export interface Palette {
  readonly strong: (text: string) => string
  readonly dim: (text: string) => string
  readonly good: (text: string) => string
  readonly warn: (text: string) => string
  readonly bad: (text: string) => string
}

const same = (text: string) => text
const styled = (format: Parameters<typeof styleText>[0]) => (text: string) =>
  // evha has checked the stream that it writes to; Node.js would check stdout.
  styleText(format, text, { validateStream: false })

export const plain: Palette = { strong: same, dim: same, good: same, warn: same, bad: same }

const coloured: Palette = {
  strong: styled('bold'),
  dim: styled('dim'),
  good: styled('green'),
  warn: styled('yellow'),
  bad: styled('red'),
}

/**
 * Whether a stream gets colour: `--no-color` and NO_COLOR forbid it, FORCE_COLOR demands it, and by default only a
 * terminal other than `dumb` gets it.
 */
export function wantsColour(
  stream: Pick<TextSink, 'isTTY'>,
  env: Readonly<NodeJS.ProcessEnv>,
  allowed: boolean,
): boolean {
  if (!allowed || (env['NO_COLOR'] ?? '') !== '') return false
  const forced = env['FORCE_COLOR']
  if (forced !== undefined) return forced !== '0' && forced !== 'false'
  return stream.isTTY === true && env['TERM'] !== 'dumb'
}

export function paletteOf(colour: boolean): Palette {
  return colour ? coloured : plain
}
