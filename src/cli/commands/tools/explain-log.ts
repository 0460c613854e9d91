import type { Command } from 'commander'
import { EvhaError, usage } from '../../../base/errors.ts'
import { LogReader } from '../../../evnode/log/story.ts'
import { widthOf } from '../../../ui/columns.ts'
import { paletteOf, wantsColour } from '../../../ui/style.ts'
import { storyText } from '../../../ui/text/log-story.ts'
import { explain } from '../../help.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Act } from '../../result.ts'
import { eachLine } from './log-file.ts'

/** `evha explain-log FILE` */
export function addExplainLog(program: Command, act: Act): void {
  explain(program.command('explain-log'), "explain the errors in a node's log, and how to fix them", [
    ['evha explain-log node.log', 'read a log file'],
    ['journalctl -u ev-node | evha explain-log -', "read the log from systemd's journal"],
  ])
    .argument('<file>', 'a log of a node, or - for stdin')
    .action((file: string) =>
      act(async (shared) => {
        const reader = new LogReader()
        await eachLine(file, (line) => reader.add(line)).catch((cause: unknown) => {
          throw cause instanceof EvhaError ? cause : unreadable(file, cause)
        })
        const story = reader.story()
        const palette = paletteOf(wantsColour(process.stdout, process.env, shared.color))
        return {
          exitCode: 0,
          json: jsonOf('logStory', story),
          text: storyText(story, widthOf(process.stdout), palette),
        }
      }),
    )
}

function unreadable(file: string, cause: unknown): EvhaError {
  const code = (cause as NodeJS.ErrnoException).code
  const why =
    code === 'ENOENT'
      ? 'there is no such file'
      : code === 'EISDIR'
        ? 'it is a directory'
        : String(code ?? cause)
  return usage(
    `${file} cannot be read: ${why}`,
    'give the log of a node, or - and pipe it: journalctl -u ev-node | evha explain-log -',
    { cause },
  )
}
