import { reads, script } from '../../base/command.ts'
import { installBase } from '../../cluster/member/install-base.ts'
import { homeFiles } from '../../evnode/home.ts'
import { claimSource, readClaim } from '../../host/fence/claim.ts'
import { permitDirs } from '../../host/fence/permits.ts'
import { digests, readDigests } from '../../host/files/files.ts'
import { noteAbsent } from '../../host/files/made.ts'
import { installBinary } from '../../host/install-identity.ts'
import { serviceUser } from '../../host/service-user.ts'
import { permitDropInPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'
import { inspectBareHosts } from './inspect.ts'

export const prepareHosts: Step<'layGround', BootstrapFacts> = {
  name: 'layGround',
  plan: ({ nodes, source }) => [
    `claim ${source.spec.name} for this run`,
    `on ${nodes.length} nodes: note the missing files; create the drop-in that blocks the unit until it has its permit, the service user, the directories and the binary`,
  ],
  // The first inspection may be old. Once this run has the claim, the files there are its own.
  precheck: async (context) => {
    const { source, run } = context
    const [holder = ''] = (await runOk(context, source, readClaim(source.spec))).split(' ')
    if (holder !== run) refuseBlocked((await inspectBareHosts(context)).findings)
  },
  apply: async (context) => {
    await claimSource(context, context.source)
    await onEach(context.nodes, async (host) => {
      await runOk(context, host, noteAbsent(host.spec, serviceUser(context, host.spec)))
      await installBase(context, host)
      await installBinary(context, context.source, host, fact(context, 'check').binarySha256)
    })
    return undefined
  },
  verify: async (context) => {
    const wanted = fact(context, 'check').binarySha256
    for (const host of context.nodes) {
      const { name, binary } = host.spec
      const dropIn = permitDropInPath(host.spec)
      const found = readDigests(await runOk(context, host, digests([binary, dropIn])))
      if (found.get(binary) !== wanted) return notYet(`${name}: ${binary} is not there`)
      if (!found.has(dropIn)) return notYet(`${name}: ${dropIn} is not there`)
      const lacking = await runOk(context, host, firstLacking(host.spec, serviceUser(context, host.spec)))
      if (lacking !== '') return notYet(`${name}: ${lacking} is not there`)
    }
    return done({ laid: context.nodes.map(({ spec }) => spec.name) })
  },
}

/** Prints the first missing one of the service user and the directories; nothing when all exist. */
const firstLacking = (spec: NodeSpec, user: string) =>
  reads(
    'see that user and directories are there',
    script(
      `if [ -n "$1" ] && ! id -u "$1" >/dev/null 2>&1; then echo "the user $1"; exit 0; fi
shift
for dir in "$@"; do
  if [ ! -d "$dir" ]; then echo "$dir"; exit 0; fi
done`,
      user,
      homeFiles(spec.home).configDir,
      homeFiles(spec.home).data,
      permitDirs(spec).durable,
    ),
  )
