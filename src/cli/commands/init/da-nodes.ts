import { urlTarget } from '../../../evnode/rpc/json-rpc.ts'
import type { AskDa } from '../../../operate/init/init-da.ts'
import { type TerminalSettings, whyNotAsked } from '../../../ui/terminal/approver.ts'
import { askPlainly } from '../../../ui/terminal/line.ts'
import { talk } from '../../output.ts'

/** '' when the operator only presses Enter. */
async function askUntil(terminal: TerminalSettings, question: string, isValid: (text: string) => boolean) {
  for (;;) {
    const answer = (await askPlainly(terminal, question)) ?? ''
    if (answer === '' || isValid(answer)) return answer
    talk(['  that is not in the form of the question'])
  }
}

/** Without a terminal nobody is asked, and `init` warns instead. */
export async function askDaNodes(
  terminal: TerminalSettings,
  members: readonly string[],
  present: string,
): ReturnType<AskDa> {
  const named: Awaited<ReturnType<AskDa>> = {}
  if (whyNotAsked(terminal) !== null) return named
  talk([
    "The chain's DA node runs on the sequencer's host. If the other members use it too, finality stops when that host is lost.",
    `Name a DA node of the same network for each of them. Enter keeps ${present}.`,
  ])
  const isUrl = (text: string) => /^(http|ws)s?:\/\//.test(text) && urlTarget(text) !== undefined
  for (const name of members) {
    const address = await askUntil(terminal, `the DA node of ${name}, http://HOST:PORT`, isUrl)
    if (address === '') continue
    const question = `the file with its token on ${name}, /PATH (enter: the sequencer's token)`
    const tokenFile = await askUntil(terminal, question, (text) => /^\/\S+$/.test(text))
    named[name] = { address, ...(tokenFile === '' ? {} : { tokenFile }) }
  }
  return named
}
