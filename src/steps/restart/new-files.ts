import { type Command, changes, script } from '../../base/command.ts'
import {
  beside,
  type NewFile,
  newBinary,
  newCompose,
  pathsOf,
  swapFiles,
} from '../../cluster/member/version/swap.ts'
import { holdImages } from '../../host/container/image.ts'
import { fileExists } from '../../host/files/swap.ts'
import { configPath, unitPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step-kit/run-command.ts'
import { fact, type Host, type StepContext } from '../../step-kit/step.ts'
import type { Stopping } from '../../traffic/intake.ts'
import { restartMemberClient } from './clients.ts'
import { askedOf, type RestartFacts } from './facts.ts'
import { isBareMajority } from './present.ts'

export const newConfig = (spec: NodeSpec) => beside(configPath(spec))

type Facts = Partial<RestartFacts>

const newKeyFiles = ({ name }: NodeSpec, { check }: Facts) => check?.keyFiles?.[name]?.map(beside) ?? []

export const newFiles = (spec: NodeSpec, facts: Facts): readonly NewFile[] => [
  newBinary(spec),
  newConfig(spec),
  newCompose(spec),
  ...newKeyFiles(spec, facts),
  ...(facts.layNew?.units?.includes(spec.name) ? [beside(unitPath(spec))] : []),
  ...(facts.layNew?.clients?.[spec.name]?.files.map(beside) ?? []),
]

export const putInPlace = (spec: NodeSpec, facts: Facts, files: 'new' | 'old'): Command =>
  swapFiles(`put the ${files} files in place`, spec, newFiles(spec, facts), files, 'stay')

/** A member that takes --binary has no image of the node. */
export async function holdNewImages(context: StepContext<RestartFacts>, host: Host): Promise<void> {
  const { images, clients } = context.facts.layNew ?? {}
  const isContained =
    images?.node !== undefined && (await fileExists(context, host, newCompose(host.spec).live))
  await holdImages(context, host, [
    isContained ? images.node?.image : undefined,
    clients?.[host.spec.name]?.newImage?.image,
  ])
}

/** Restarts a member with its new files, which leave the old ones beside them, or with the old ones. Safe to repeat. */
export async function restartWith(
  context: StepContext<RestartFacts>,
  host: Host,
  files: 'new' | 'old',
): Promise<void> {
  const [{ spec }, { facts }] = [host, context]
  const says =
    files === 'new' ? `restart ${spec.unit}` : `give ${spec.unit} its old files back and restart it`
  const hasClient = facts.layNew?.clients !== undefined
  await runOk(
    context,
    host,
    hasClient
      ? putInPlace(spec, facts, files)
      : swapFiles(says, spec, newFiles(spec, facts), files, 'restart'),
  )
  await restartMemberClient(context, host, 'start')
}

/** A leader exits when it loses its majority, so it then counts as stopping too. */
export function stoppingOf(context: StepContext<RestartFacts>, hosts: readonly Host[]): Stopping {
  const who = isBareMajority(context) ? context.nodes : hosts
  const { client, reboot } = askedOf(context)
  return { who, pace: fact(context, 'check'), until: 'empty', withClients: (client ?? reboot) !== undefined }
}

export const rebootWithNew = (spec: NodeSpec, facts: Facts): Command =>
  swapFiles(`stop ${spec.unit} and reboot the host`, spec, newFiles(spec, facts), 'new', 'reboot')

/** The old passphrase must open nothing afterwards. A swap that ended between the two files is taken back first. */
export const removeOldKey = (spec: NodeSpec, facts: Facts): Command =>
  changes(
    'remove the key and the passphrase that are not in use',
    script(
      `. no-links.sh
if [ -e "$5" ] && [ -e "$3" ]; then pin "$1"; mv -fT -- "./\${3##*/}" "$pinned"; fi
rm -f -- "$2" "$3" "$5" "$6"
sync "\${1%/*}" "\${4%/*}"`,
      ...pathsOf(newKeyFiles(spec, facts)),
    ),
  )
