// The node reads a value in two steps: its YAML parser gives a bare word a type, and the result is converted to the
// type of the setting (node.md: Spelling). JavaScript's rules differ in both steps.

import type { SettingType } from './settings.ts'

/** A whole number is a bigint, and a number is Go's float64. */
export type Typed = string | boolean | bigint | number | null

const words: ReadonlyMap<string, Typed> = new Map<string, Typed>([
  ...['', '~', 'null', 'Null', 'NULL'].map((word) => [word, null] as const),
  ...['true', 'True', 'TRUE'].map((word) => [word, true] as const),
  ...['false', 'False', 'FALSE'].map((word) => [word, false] as const),
  ...['.nan', '.NaN', '.NAN'].map((word) => [word, Number.NaN] as const),
  ...['.inf', '.Inf', '.INF'].flatMap((word) =>
    ['', '+', '-'].map((sign) => [sign + word, Number(`${sign}Infinity`)] as const),
  ),
])

/** What the node's parser makes of a word without quotes. */
export function typedWord(word: string): Typed {
  const known = words.get(word)
  if (known !== undefined) return known
  // After a leading point an underscore may stand only between digits.
  if (!/^[-+\d]|^\.\d+(_\d+)*([eE][-+]?\d+(_\d+)*)?$/.test(word)) return word
  const digits = word.replaceAll('_', '')
  const whole = wholeNumber(digits.replace(/^(0[bo])([-+])/, '$2$1'))
  if (whole !== undefined) return whole
  const isFloat = /^[-+]?(\.\d+|\d+(\.\d*)?)([eE][-+]?\d+)?$/.test(digits)
  return isFloat && Number.isFinite(Number(digits)) ? Number(digits) : word
}

/** A whole number of 64 bits as Go writes it. A leading zero means octal. */
function wholeNumber(text: string): bigint | undefined {
  const [, sign, digits] = /^([-+]?)(0x[\da-f]+|0b[01]+|0o[0-7]+|0[0-7]*|[1-9]\d*)$/i.exec(text) ?? []
  if (digits === undefined) return undefined
  const size = BigInt(digits.replace(/^0(?=\d)/, '0o'))
  if (sign === '-') return size <= 2n ** 63n ? -size : undefined
  return size < 2n ** (sign === '' ? 64n : 63n) ? size : undefined
}

/** All digits of a float, without an exponent. */
function floatText(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : `${value < 0 ? '-' : '+'}Inf`
  const [mantissa = '', exponent] = Math.abs(value).toExponential().split('e')
  const [digits, point] = [mantissa.replace('.', ''), Number(exponent) + 1]
  const sign = value < 0 || Object.is(value, -0) ? '-' : ''
  if (point <= 0) return `${sign}0.${'0'.repeat(-point)}${digits}`
  if (point >= digits.length) return sign + digits.padEnd(point, '0')
  return `${sign}${digits.slice(0, point)}.${digits.slice(point)}`
}

/**
 * The value that a setting of this type gets, as text; a switch is `true` or `false`. A value that the node would refuse
 * stays as it is, because the node names it at its start.
 */
export function settingText(value: NonNullable<Typed>, type: SettingType | undefined): string {
  if (type === 'switch') return switchText(value)
  if (typeof value === 'boolean') return String(type === undefined ? value : Number(value))
  if (type !== 'whole' && type !== 'signed')
    return typeof value === 'number' ? floatText(value) : String(value)
  if (typeof value === 'string') return String(wholeNumber(value.replaceAll('_', '') || '0') ?? value)
  if (typeof value === 'number' && !Number.isFinite(value)) return floatText(value)
  return String(in64Bits(typeof value === 'number' ? BigInt(Math.trunc(value)) : value, type))
}

/** The node keeps the bits of a whole number, so -1 without a sign is the largest one. */
const in64Bits = (value: bigint, type: 'whole' | 'signed') =>
  type === 'whole' ? BigInt.asUintN(64, value) : BigInt.asIntN(64, value)

/** Go leaves to the processor what a float becomes in a type that cannot hold it. */
export function dependsOnProcessor(value: Typed, type: SettingType | undefined): boolean {
  if (typeof value !== 'number' || (type !== 'whole' && type !== 'signed')) return false
  const whole = Number.isFinite(value) ? BigInt(Math.trunc(value)) : undefined
  return whole === undefined || in64Bits(whole, type) !== whole
}

function switchText(value: NonNullable<Typed>): string {
  if (typeof value !== 'string') return String(Number(value) !== 0)
  if (/^(1|t|T|true|True|TRUE)$/.test(value)) return 'true'
  return /^(0|f|F|false|False|FALSE|)$/.test(value) ? 'false' : value
}
