import { blocks, type Finding } from '../step-kit/finding.ts'

/** A probe that failed. It says nothing about its subject. */
export interface Unmeasured {
  readonly what: string
  readonly why: string
}

/** Reads the numbers that probes have printed. NaN stands for a probe that failed, and `unmeasured` has its reason. */
export function measurements() {
  const unmeasured: Unmeasured[] = []
  const number = (what: string, printed: string): number => {
    if (/^\d+$/.test(printed)) return Number(printed)
    unmeasured.push({ what, why: printed.slice(0, 200) || 'the probe printed nothing' })
    return Number.NaN
  }
  return { number, unmeasured }
}

export const unmeasuredFindings = (name: string, all: readonly Unmeasured[] = []): Finding[] =>
  all.map(({ what, why }) =>
    blocks('not-checked', name, {
      what: `evha could not measure ${what}: ${why}`,
      why: 'without this measurement evha cannot tell whether the host is ready',
      cure: 'fix what the message names; then type the command again',
      evidence: why,
    }),
  )
