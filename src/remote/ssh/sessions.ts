/** Gives a session of a host back; a second call does nothing. */
export type ReleaseSession = () => void

/** Hands out at most `max` places at a time, in the order of the requests. */
export interface Sessions {
  /** undefined when the wait ended first, through `signal` or after `waitMsMax` ms in which no place came free. */
  take(waitMsMax: number, signal?: AbortSignal): Promise<ReleaseSession | undefined>
  readonly taken: number
  /** How many requests wait for a place. */
  readonly waiting: number
  readonly max: number
}

export function sessions(max: number): Sessions {
  const waiting: { readonly enter: () => void; readonly timer: NodeJS.Timeout }[] = []
  let taken = 0

  const place = (): ReleaseSession => {
    let given = false
    return () => {
      if (given) return
      given = true
      taken -= 1
      waiting[0]?.enter()
      // A queue that moves belongs to a slow host, not to a hung one.
      for (const { timer } of waiting) timer.refresh()
    }
  }

  return {
    max,
    get waiting() {
      return waiting.length
    },
    get taken() {
      return taken
    },
    async take(waitMsMax, signal) {
      if (signal?.aborted === true) return undefined
      if (taken < max) {
        taken += 1
        return place()
      }
      return new Promise((resolve) => {
        const settle = (found: boolean): void => {
          clearTimeout(timer)
          signal?.removeEventListener('abort', leave)
          const index = waiting.findIndex((one) => one.enter === enter)
          if (index >= 0) waiting.splice(index, 1)
          if (found) taken += 1
          resolve(found ? place() : undefined)
        }
        const enter = (): void => settle(true)
        const leave = (): void => settle(false)
        const timer = setTimeout(leave, waitMsMax)
        signal?.addEventListener('abort', leave, { once: true })
        waiting.push({ enter, timer })
      })
    },
  }
}
