import type { Advice } from '../base/advice.ts'
import { rethrowIfStopped } from '../base/errors.ts'

/** Why a value was not measured. */
export interface Unknown {
  /** A clause: `its log cannot be read: …`. */
  readonly unknown: string
  readonly cure?: Advice
  /** The caller has chosen not to measure it, so it is no finding. */
  readonly isWaived?: true
}

/** A value of a snapshot. A rule gets at it only through `known`, so no rule can take an unknown value for a good one. */
export type Measured<T> = { readonly value: T } | Unknown

/** A rule has asked for a value that is unknown. */
export class NotChecked extends Error {
  readonly missing: Unknown

  constructor(missing: Unknown) {
    super(missing.unknown)
    this.missing = missing
  }
}

/** Throws NotChecked. */
export function known<T>(measured: Measured<T>): T {
  if ('value' in measured) return measured.value
  throw new NotChecked(measured)
}

/** For a value that only adds to what is said; it never decides that something is well. */
export const ifKnown = <T>(measured: Measured<T>): T | undefined =>
  'value' in measured ? measured.value : undefined

/**
 * A failure of a host becomes a value. An interruption by the operator is passed on. `cure` is for a host that has
 * answered: silence says nothing about its files.
 */
export async function measure<T>(what: string, work: () => Promise<T>, cure?: Advice): Promise<Measured<T>> {
  try {
    return { value: await work() }
  } catch (thrown) {
    if (thrown instanceof NotChecked) return thrown.missing
    rethrowIfStopped(thrown)
    const unknown = `${what}: ${thrown.message}`
    const isSilent = thrown.kind === 'timeout' || thrown.kind === 'unreachable'
    return cure === undefined || isSilent ? { unknown } : { unknown, cure }
  }
}
