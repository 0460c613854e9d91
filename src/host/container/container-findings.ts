import { hash } from 'node:crypto'
import { type Advice, advice, evha } from '../../base/advice.ts'
import { reads, script, sh } from '../../base/command.ts'
import { quoteAll } from '../../base/quote.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding, warns } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { everyLabelled, labelledLines } from '../labelled-lines.ts'
import { confine, containerDir, unconfinedLine } from './compose-file.ts'
import { containerFiles, launcherText, memberContainer } from './launcher.ts'

const fix = evha('check', { fix: true })

/** What an earlier evha left on the host of a member in a container. `secrets`: the files that its node reads. */
export async function containerFindings(
  context: CommonContext,
  host: Host,
  secrets: readonly string[],
): Promise<Finding[]> {
  const { spec } = host
  const dir = containerDir(spec)
  const [member, { compose }] = [memberContainer(dir), containerFiles(dir)]
  const inspect = sh('inspect-member-container.sh', {
    member,
    launcher: spec.binary,
    compose,
    unconfined: unconfinedLine(spec),
  })
  const said = await runOk(context, host, reads(`inspect ${member}`, inspect))
  const all = everyLabelled(said)
  const value = labelledLines(said)
  const writes = all('writes').filter((path) => [spec.paths.evha, spec.paths.run].includes(path))
  const isCurrent = value('launcher') === hash('sha256', launcherText())
  const exposed = (cure: Advice, evidence: string) =>
    warns('container-exposed', spec.name, {
      what: `its container can write ${spec.paths.evha}`,
      why: "the host's root runs scripts from there, so a fault of the node would reach the whole host",
      cure,
      evidence,
    })
  const lost = all('lost').map((name) => lostContainer(spec, name))
  if (value('unconfined') !== '')
    return [
      ...lost,
      {
        ...exposed(advice`${fix}; ${evha('restart')}`, `${compose} mounts it without :ro`),
        fix: {
          commands: [newLauncher(spec), confine(compose, spec, secrets)],
          undo: quoteAll(['mv', `${compose}.before-fix`, compose]),
        },
      },
    ]
  return [
    ...lost,
    ...(writes.length === 0 ? [] : [exposed(evha('restart'), `docker inspect ${member}: .Mounts`)]),
    ...(isCurrent ? [] : [oldLauncher(spec)]),
  ]
}

const lostContainer = ({ name }: NodeSpec, container: string): Finding => ({
  ...blocks('container-left', name, {
    what: `the container ${container} still runs beside the member`,
    why: "evha left that node behind; while it drives the member's execution client, a stopped member cannot rejoin",
    cure: fix,
    evidence: `docker ps lists ${container}, and no unit manages it`,
  }),
  fix: { commands: [['docker', 'kill', container]], undo: 'true' },
})

export const oldLauncher = (spec: NodeSpec): Finding => ({
  ...warns('launcher-old', spec.name, {
    what: `${spec.binary} is the launcher of another version of evha`,
    why: 'it may lack the fixes of this version',
    cure: fix,
    evidence: 'its sha256 differs',
  }),
  fix: { commands: [newLauncher(spec)], undo: quoteAll(['mv', `${spec.binary}.before-fix`, spec.binary]) },
})

/** A launcher that runs keeps its old file open. */
const newLauncher = ({ binary }: NodeSpec) =>
  script(
    `. atomic-write.sh
[ -e "$1.before-fix" ] || cp -p -- "$1" "$1.before-fix"
printf %s "$2" > "$1.new"
chmod 755 "$1.new"
rename_synced "$1.new" "$1"`,
    binary,
    launcherText(),
  )
