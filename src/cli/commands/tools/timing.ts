import type { Command } from 'commander'
import { usage } from '../../../base/errors.ts'
import { timingSettings } from '../../../evnode/config/raft-changes.ts'
import { timingFor } from '../../../evnode/config/timing.ts'
import { explain } from '../../help.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Act } from '../../result.ts'

/** Members of one cluster never have a longer round trip. */
const rttMsMax = 10_000

/** `evha timing --rtt MS` */
export function addTiming(program: Command, act: Act): void {
  explain(program.command('timing'), "suggest Raft's timeouts for your network", [
    ['evha timing --rtt 23', 'print the settings for evnode.yaml, with the reason'],
  ])
    .requiredOption(
      '--rtt <ms>',
      'the average round trip between the two nodes that are furthest apart, in ms',
    )
    .action(({ rtt }: { rtt: string }) =>
      act(() => {
        const { because, ...timing } = timingFor(milliseconds(rtt))
        const settings = timingSettings(timing)
        const lines = Object.entries(settings).map(([name, value]) => `${name}: ${value}`)
        return {
          exitCode: 0,
          json: jsonOf('timing', { ...timing, settings, because }),
          text: `${lines.join('\n')}\n`,
          last: [because],
        }
      }),
    )
}

function milliseconds(text: string): number {
  const ms = Number(text)
  if (text.trim() !== '' && ms >= 0 && ms <= rttMsMax) return ms
  throw usage(
    `--rtt ${text} is not a round trip in milliseconds`,
    `give a number from 0 to ${rttMsMax}, as \`ping\` prints it: --rtt 23.4`,
  )
}
