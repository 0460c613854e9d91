// Before the gate, a restart tests the guard against each build that the members will run (decision 0013).

import { tryGuardOnNewBuild, tryGuardOnPresentBuild } from '../../cluster/member/version/try-guard.ts'
import { isProved, needsProof, unprovedAmong } from '../../cluster/prove-hold.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import { guardStatusOn } from '../../host/guard/guard-status.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { fact, type Host, type Step, type StepContext } from '../../step-kit/step.ts'
import { askedOf, hasNewBuild, type RestartFacts } from './facts.ts'
import { askedNodes, installFiles } from './install-files.ts'

type Context = StepContext<RestartFacts>
type Installed = Partial<RestartFacts['layNew']>

export const installAndTest: Step<'layNew', RestartFacts> = {
  ...installFiles,
  plan: (context) => [
    ...installFiles.plan(context),
    ...(hasNewBuild(context)
      ? [
          "test on a throwaway cluster, on a follower's host, that the guard can stop the new build from signing",
        ]
      : []),
  ],
  apply: async (context) => {
    const installed = (await installFiles.apply(context)) ?? {}
    if (hasNewBuild(context))
      return (await testNewBuilds(context, installed)) ? { ...installed, isGuardTested: true } : installed
    if (isPlainRestart(context, installed)) await testPresentBuilds(context)
    return installed
  },
}

/** Only such a restart tests the present build. A failed test must not hold up a new setting, nor the restart of one member. */
export const isPlainRestart = (context: Context, { isNew, isOnlyPolling }: Installed): boolean =>
  Object.keys(askedOf(context)).length === 0 && (isNew !== true || isOnlyPolling === true)

/** Whether a member that has started with its new build must still be tested on the live cluster. */
export async function needsLiveTest(context: Context, host: Host): Promise<boolean> {
  // The record names the bytes that were tested, and a staged file may have changed since.
  if (fact(context, 'layNew').isGuardTested && (await isProved(context, host))) return false
  return needsProof(context, host)
}

/** The leader's host has the least to spare. */
function followersFirst(context: Context, hosts: readonly Host[]): Host[] {
  const leads = ({ spec }: Host) => Number(spec.name === fact(context, 'check').leader)
  return hosts.toSorted((one, other) => leads(one) - leads(other))
}

/** Tests the binary on one host, and the image on one. A host without a guard may lack iptables. */
async function testNewBuilds(context: Context, { images }: Installed): Promise<boolean> {
  const { binary, image } = askedOf(context)
  const members = await Promise.all(
    followersFirst(context, askedNodes(context)).map(async (host) => ({
      host,
      isGuarded: (await guardStatusOn(context, host)).silentMs !== null,
      takes: holdsContainer((await readNodeFiles(context, host)).unit) ? image : binary,
    })),
  )
  let areAllTested = true
  for (const build of new Set(members.map(({ takes }) => takes))) {
    const tester = members.find(({ isGuarded, takes }) => isGuarded && takes === build)
    if (
      tester === undefined ||
      !(await tryGuardOnNewBuild(context, tester.host, images?.node?.image ?? image))
    )
      areAllTested = false
  }
  return areAllTested
}

async function testPresentBuilds(context: Context): Promise<void> {
  for (const host of followersFirst(context, await unprovedAmong(context, context.nodes)))
    if (!(await isProved(context, host)) && !(await tryGuardOnPresentBuild(context, host))) return
}
