import { reads, script } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { refuseBlocked } from '../shared/finding.ts'
import { claimSource, readClaim } from '../shared/host/fence/claim.ts'
import { permitDirs } from '../shared/host/fence/permits.ts'
import { digests, readDigests } from '../shared/host/files/files.ts'
import { noteAbsent } from '../shared/host/files/made.ts'
import { serviceUser } from '../shared/host/service-user.ts'
import { permitDropInPath } from '../shared/host/systemd/unit-files.ts'
import { installBase } from '../shared/member/install-base.ts'
import { installBinary } from '../shared/member/install-identity.ts'
import { onEach, runOk } from '../shared/run-command.ts'
import { done, fact, notYet, type Step } from '../shared/step.ts'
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
      await installBinary(context, host)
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
