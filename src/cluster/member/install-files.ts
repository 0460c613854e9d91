import { Secret } from '../../base/secret.ts'
import { inheritedRoute, shouldPoll } from '../../chain/da/polling.ts'
import { ownDaSettings, ownRoute } from '../../chain/da/route.ts'
import { addressFor, daAddressKey } from '../../evnode/config/da-polling.ts'
import { type DaRoute, keepingSignerToken, routeSettings } from '../../evnode/config/da-route.ts'
import { fileNames, homeFiles } from '../../evnode/home.ts'
import { binaryOn } from '../../host/binary.ts'
import { digests, makeDirs, readDigests } from '../../host/files/files.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { installNodeKey, readNodeKeyPublic } from '../../host/install-identity.ts'
import { peerIdsOf } from '../../host/members.ts'
import { type MemberFacts, serviceUser } from '../../host/service-user.ts'
import { type NodeFiles, readNodeFiles } from '../../host/systemd/started-node.ts'
import {
  configPath,
  genesisPath,
  nodeKeyPath,
  signerFiles,
  signerPath,
} from '../../host/systemd/unit-files.ts'
import { sendFile } from '../../host/transfer/send-file.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk, stuck } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { sentMark } from '../keys/marks.ts'
import { filesOf, modelOf, type Recipe } from './files-of.ts'

type Context = StepContext<MemberFacts>

/** sha256 of nothing: a file that a full disk left empty counts as missing. */
const ofNothing = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'

/**
 * Installs the files that the member lacks beside its store: the chain's key and genesis from a good node, the others made
 * for it.
 */
export async function installFiles(context: Context, good: Host, member: Host): Promise<void> {
  const { spec } = member
  const owner = serviceUser(context, spec)
  const there = readDigests(
    await runOk(
      context,
      member,
      digests([genesisPath(spec), signerPath(spec), nodeKeyPath(spec), configPath(spec)]),
    ),
  )
  const isGone = (path: string) => (there.get(path) ?? ofNothing) === ofNothing
  await runOk(context, member, makeDirs('0750', owner, [spec.home, homeFiles(spec.home).configDir]))
  if (isGone(genesisPath(spec))) await sendFrom(context, good, member, fileNames.genesis, genesisPath)
  if (signerFiles(spec).some(isGone)) await sendFrom(context, good, member, fileNames.signer, signerPath)
  if (isGone(nodeKeyPath(spec))) {
    await installNodeKey(context, member)
    context.tell(`${spec.name} has a new node key: the others find it by the connections that it makes`)
  }
  if (isGone(configPath(spec))) {
    const text = new Secret(await configFrom(context, good, member))
    await installInOrder(context, member, [{ path: configPath(spec), text, mode: 0o600, owner }])
  }
}

/** Sends a file that is the same on every member. */
async function sendFrom(
  context: Context,
  good: Host,
  member: Host,
  name: string,
  pathOn: (spec: NodeSpec) => string,
): Promise<void> {
  const path = pathOn(good.spec)
  const sha256 = readDigests(await runOk(context, good, digests([path]))).get(path)
  if (sha256 === undefined) throw stuck(`${good.spec.name}: ${path} is not there`)
  await sendFile(context, good, [member], {
    name,
    path,
    sha256,
    to: (spec) => ({
      path: pathOn(spec),
      owner: serviceUser(context, spec),
      mode: '600',
      mark: sentMark(spec, name),
    }),
  })
}

/** The recipe for a member like a good one, without its way to DA. The other hosts may be down, so only that one is asked. */
export async function recipeFrom(
  context: Context,
  good: Host,
  files: NodeFiles,
): Promise<Omit<Recipe, 'da'>> {
  const peerIds = peerIdsOf({ [good.spec.name]: await readNodeKeyPublic(context, good) })
  return { model: modelOf(good.spec, files), runbook: context.runbook, peerIds }
}

/** The configuration of a good node with the member's own values. `had`: its earlier way to DA, if that is known. */
export async function configFrom(context: Context, good: Host, member: Host, had?: DaRoute): Promise<string> {
  const files = await readNodeFiles(context, good)
  // A DA node that the runbook gives to the good node is not this member's.
  const kept = had === undefined || good.spec.da === undefined ? {} : had
  const da = keepingSignerToken(files, { ...routeSettings(kept), ...(await ownDaSettings(context, member)) })
  const route = {
    ...(await inheritedRoute(context, member, good, files)),
    ...kept,
    ...(await ownRoute(context, member)),
  }
  const polls = await shouldPoll(context, member, route, await binaryOn(context, good, good.spec.binary))
  const daAddress = addressFor(route.daAddress, polls)
  const polling = polls || daAddress !== route.daAddress ? { [daAddressKey]: daAddress } : {}
  return filesOf(member.spec, { ...(await recipeFrom(context, good, files)), da: { ...da, ...polling } })
    .config
}
