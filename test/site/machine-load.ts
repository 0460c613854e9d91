// When this machine had too little processor, disk or memory for its processes.
import { readFileSync } from 'node:fs'
import { availableParallelism, loadavg } from 'node:os'

/** What was measured over about one second. */
export interface Load {
  /** The load average of one minute, for each processor. */
  readonly queue: number
  /** The share of the time in which some process waited for each resource. */
  readonly waits: Readonly<Record<Resource, number>>
  /** By so much the measurement itself came late. That also shows a paused virtual machine. */
  readonly lateMs: number
}

type Resource = 'cpu' | 'io' | 'memory'
const [everyMs, momentsKept] = [1_000, 100_000]

export const isOverloaded = ({ queue, waits, lateMs }: Load): boolean =>
  queue >= 1 || waits.cpu >= 0.8 || waits.io >= 0.5 || waits.memory >= 0.5 || lateMs >= 500

/** 0 where the kernel does not count it. */
function waitedMs(resource: Resource): number {
  const file = `/proc/pressure/${resource}`
  try {
    return Number(/total=(\d+)/.exec(readFileSync(file, 'utf8'))?.[1] ?? 0) / 1_000
  } catch {
    return 0
  }
}

const read = () => ({
  atMs: Date.now(),
  cpu: waitedMs('cpu'),
  io: waitedMs('io'),
  memory: waitedMs('memory'),
})

/** Measures until the process ends. Returns a list that grows by each period of overload, in epoch ms. */
export function recordOverload(): readonly { fromMs: number; toMs: number }[] {
  const periods: { fromMs: number; toMs: number }[] = []
  let before = read()
  setInterval(() => {
    const now = read()
    const tookMs = now.atMs - before.atMs
    const share = (resource: Resource) => (now[resource] - before[resource]) / tookMs
    const load = {
      queue: (loadavg()[0] ?? 0) / availableParallelism(),
      waits: { cpu: share('cpu'), io: share('io'), memory: share('memory') },
      lateMs: tookMs - everyMs,
    }
    if (isOverloaded(load)) periods.push({ fromMs: before.atMs, toMs: now.atMs })
    periods.splice(0, periods.length - momentsKept)
    before = now
  }, everyMs).unref()
  return periods
}
