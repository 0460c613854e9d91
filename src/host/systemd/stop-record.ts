import { type Command, reads, script, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { lockDir } from '../files/tree.ts'
import { unitProperties } from './systemd.ts'

const fileOf = (spec: NodeSpec, run: string, attempt: number) =>
  `${spec.paths.evha}/runs/${run}/stop.${attempt}`

/** How to stop a single sequencer. */
export interface Stop {
  /** Shell text that has systemd begin the stop, or refuses. */
  readonly asks: string
  /** The file with its DA marks. Without that file the node gets all the time that systemd gives it. */
  readonly marks: string
  /** Opens and closes the store, and names its last block. */
  readonly question: readonly string[]
  /** Also a store that the node has closed is asked. */
  readonly asksAlways: boolean
}

/**
 * argv that stops the unit and records on its host when the stop was requested, when the process was gone (epoch ns by
 * the host's clock), and the stopped store's answer, if it was asked. Repeated after a crash it keeps the first record.
 * It needs no sync: after a power cut it records again.
 */
export function stopAndRecordArgv(
  spec: NodeSpec,
  run: string,
  attempt: number,
  { asks, marks, question, asksAlways }: Stop,
): Command['argv'] {
  const file = fileOf(spec, run, attempt)
  const always = asksAlways ? 'yes' : ''
  return sh(
    'stop-and-record.sh',
    { file, unit: spec.unit, asks, marks, store: lockDir(spec), always },
    ...question,
  )
}

/** Lines of the log to read after a stop: enough for the shutdown and the last block before it. */
export const stopLinesMax = 400

/** Prints four parts: the host's time, the unit, the record of the stop, and the end of the log of `invocation`. */
export function inspectStopped(spec: NodeSpec, run: string, attempt: number, invocation: string): Command {
  return reads(
    `inspect the stopped ${spec.unit}`,
    script(
      `. now.sh
now_ns
echo --
systemctl show "$2" --property=${unitProperties}
echo --
if [ -e "$1" ]; then cat "$1"; fi
echo --
. journal.sh
[ -z "$3" ] || journal --no-pager --quiet -o short-unix -n ${stopLinesMax} _SYSTEMD_INVOCATION_ID="$3"`,
      fileOf(spec, run, attempt),
      spec.unit,
      invocation,
    ),
  )
}

/** Epoch ns of a host's clock in ms. */
export const msOf = (ns: string) => Number(BigInt(/^\d{1,20}$/.exec(ns.trim())?.[0] ?? '0') / 1_000_000n)

/** What the host recorded of a stop. */
export interface StopRecord {
  /** The stop and the exit in epoch ms, by the host's clock. */
  readonly stopAtMs: number
  readonly exitAtMs: number
  /** The answer of the stopped store; '' when it was not asked. */
  readonly storeSaid: string
}

/** null until both times are known. */
export function parseStopRecord(text: string): StopRecord | null {
  const [, asked, gone, said = ''] = /^(\d{1,20}) (\d{1,20})(?:\n([\s\S]*))?$/.exec(text.trim()) ?? []
  if (asked === undefined || gone === undefined) return null
  return { stopAtMs: msOf(asked), exitAtMs: msOf(gone), storeSaid: said.trim() }
}
