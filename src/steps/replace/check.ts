import { blocked } from '../../base/errors.ts'
import { inspectRoutes, slowestMs } from '../../chain/da/access.ts'
import { changedDa } from '../../chain/da/runbook-route.ts'
import { bareHostFindings, p2pPortOf } from '../../check/preflight/bare-host.ts'
import { linkFindings } from '../../check/preflight/links.ts'
import { membersIn } from '../../check/rules/settings.ts'
import { findCluster } from '../../cluster/found.ts'
import { refuseOldPrograms } from '../../cluster/member/old-programs.ts'
import { refuseFlags } from '../../cluster/refuse-flags.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { listKeys } from '../../evnode/config/raft-changes.ts'
import { nodeCommand, passphraseFileIn, type Unit } from '../../evnode/unit/unit.ts'
import { binaryOn } from '../../host/binary.ts'
import { isContained } from '../../host/container/contained.ts'
import { dataBytesOf } from '../../host/data-bytes.ts'
import { fileExists } from '../../host/files/swap.ts'
import { passphraseFileOf } from '../../host/service-user.ts'
import { configOn, readNodeFiles } from '../../host/systemd/started-node.ts'
import { isUp } from '../../host/systemd/systemd.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { blocks, type Finding, refuseBlocked } from '../../step-kit/finding.ts'
import { onEach } from '../../step-kit/run-command.ts'
import { done, type Host, readsOnly, type Step } from '../../step-kit/step.ts'
import { unlistedRoute } from '../../traffic/unlisted-route.ts'
import { changeTo, refuseLeaversUp, refuseSameName } from './change.ts'
import type { ReplaceFacts } from './facts.ts'
import { movedAmong } from './moved.ts'
import { newClientFindings } from './new-clients.ts'
import type { ReplaceContext } from './switch/sides.ts'

export const check: Step<'check', ReplaceFacts> = {
  name: 'check',
  plan: ({ nodes }) => [
    `compare the members of the cluster with the ${nodes.length} nodes of the runbook, and inspect the hosts of the new ones; nothing is changed`,
  ],
  ...readsOnly,
  verify: async (context) => {
    const { source, nodes } = context
    const before = await membersNow(context)
    const change = changeTo(context, before)
    const staying = nodes.filter(({ spec }) => change.stays.includes(spec.name))
    const [moved, unlisted] = await Promise.all([
      movedAmong(context, change),
      unlistedRoute(context, staying),
    ])
    refuseSameName(change, moved)
    // Before the operator is told to stop a leaver, whose users only a known proxy can hold.
    refuseBlocked(unlisted, true)
    await refuseOldPrograms({ ...context, nodes: staying })
    await refuseLeaversUp(context, change, 'the command again')
    const cluster = await findCluster({ ...context, nodes: staying })
    const having = [...staying, ...nodes.filter(({ spec }) => spec.name in moved)]
    const files = await onEach(having, (host) => readNodeFiles(context, host))
    for (const host of having) {
      const found = files[host.spec.name]
      if (found !== undefined) refuseFlags(host, found, listKeys)
    }
    const own = files[source.spec.name]
    if (own === undefined) throw new Error('the source stays')
    const found = {
      ...cluster,
      ...change,
      ...(Object.keys(moved).length === 0 ? {} : { moved }),
      user: own.unitState.user,
      passphraseFile: passphraseFileIn(nodeCommand(own.unit)),
      binarySha256: cluster.binaries[source.spec.name] ?? '',
      dataBytes: await dataBytesOf(context, source),
    }
    const coming = nodes.filter(({ spec }) => change.comes.includes(spec.name))
    const [da, links, ...findings] = await Promise.all([
      binaryOn(context, source, source.spec.binary).then((build) =>
        inspectRoutes(context, nodes, (host) => effectiveConfig(files[host.spec.name] ?? own), build),
      ),
      linkFindings(context, ({ spec }) => p2pPortOf(spec)),
      newClientFindings(context, coming, found),
      ...coming
        .filter(({ spec }) => !(spec.name in moved))
        .map((host) => inspectNew(context, host, found, own.unit)),
    ])
    const otherDa = await onEach(staying, (host) => changedDa(context, host))
    const changing = change.stays.filter((name) => Object.keys(otherDa[name] ?? {}).length > 0)
    // A member that keeps its DA must not hold up the replacement of the host that had its DA node.
    const ofNew = da.findings.filter(({ host }) => [...change.comes, ...changing].includes(host))
    refuseBlocked([...links, ...ofNew, ...findings.flat()], true)
    const newDa = Object.fromEntries(changing.map((name) => [name, da.daPolls.includes(name)]))
    return done({ ...found, daAnswerMs: slowestMs(da.all), newDa })
  },
}

/** The members in the configuration of the runbook's source. */
async function membersNow(context: ReplaceContext): Promise<readonly string[]> {
  const { source } = context
  const { name, unit } = source.spec
  const state = await unitStateOn(context, source, unit)
  if (!isUp(state))
    throw blocked(
      `${name} is not running, but the runbook has it as \`source\``,
      'set `source: NODE` in the runbook to a member that is running and stays in the cluster',
    )
  const { raft } = await configOn(context, source)
  return membersIn(raft)
}

async function inspectNew(
  context: ReplaceContext,
  host: Host,
  {
    passphraseFile,
    user,
    binarySha256,
  }: Pick<ReplaceFacts['check'], 'passphraseFile' | 'user' | 'binarySha256'>,
  unit: Unit,
): Promise<readonly Finding[]> {
  const { spec } = host
  const path = passphraseFileOf(spec, passphraseFile)
  const found = await bareHostFindings(context, host, user, isContained(spec, unit) ? '' : binarySha256)
  if (path === '' || context.runbook.copy.passphrase === true || (await fileExists(context, host, path)))
    return found
  return [
    ...found,
    blocks('passphrase-missing', spec.name, {
      what: `the passphrase file ${path} is missing`,
      why: 'all nodes sign with one key, and need its passphrase',
      cure: `copy the passphrase file of ${context.source.spec.name} there, mode 0600, or set copy.passphrase: true in the runbook`,
      evidence: `test -e ${path} fails`,
    }),
  ]
}
