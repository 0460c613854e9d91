export const hourMs = 3_600_000
export const dayMs = 24 * hourMs

/** A readable duration: `310 ms`, `5.1 s`, `2 min 5 s`, `3 h 4 min`. */
export function duration(ms: number): string {
  const rounded = Math.round(ms)
  if (rounded < 1_000) return `${rounded} ms`
  if (rounded < 59_950) return `${(rounded / 1_000).toFixed(1)} s`
  const seconds = Math.round(rounded / 1_000)
  const minutes = Math.floor(seconds / 60)
  if (minutes < 60) return `${minutes} min${tail(seconds % 60, 's')}`
  return `${Math.floor(minutes / 60)} h${tail(minutes % 60, 'min')}`
}

const tail = (rest: number, unit: string) => (rest === 0 ? '' : ` ${rest} ${unit}`)

/** An ISO time without fractions of a second: `2026-01-31 12:00:05 UTC`. */
export function time(iso: string): string {
  return `${iso.slice(0, 10)} ${iso.slice(11, 19)} UTC`
}
