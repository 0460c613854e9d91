// `resourceUsage().maxRSS` begins at the size of the parent, which may be a test runner of 300 MB.
const tell = String.raw`import { readFileSync } from 'node:fs'
process.on('exit', () => {
  const [, kb] = /VmHWM:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))
  process.stderr.write('\npeak ' + kb + '\n')
})`

/** An environment with which a Node program prints its peak memory on stderr at its end. */
export const tellsPeak = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(tell)}` }

/** The printed peak in MB; NaN without one. */
export function peakMbIn(stderr: string): number {
  return Number(/^peak (\d+)$/m.exec(stderr)?.[1]) / 1024
}
