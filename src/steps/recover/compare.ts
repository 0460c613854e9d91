// Compares the blocks of running nodes with one another, with DA and with the full nodes.

import { hashAt } from '../../chain/head.ts'
import { isIn, probeMembers } from '../../cluster/members.ts'
import { hasUsedItsState, refusedBlock } from '../../evnode/log/state-seen.ts'
import { eventsOfUnit } from '../../host/systemd/log.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import { branchesInWords, type Compared, compareStores, type Holder } from './branches.ts'
import { readPublished } from './published.ts'
import type { RecoverContext } from './survey.ts'

export interface OpenStore {
  readonly host: Host
  readonly height: number
}

function holderOf(context: RecoverContext, { host, height: head }: OpenStore, name = host.spec.name): Holder {
  const known = new Map<number, Promise<string[]>>()
  // One slow answer must not hide a fork.
  const ask = async (height: number) => {
    const hash = (await hashAt(context, host, height)) ?? (await hashAt(context, host, height))
    return hash === null ? [] : [hash]
  }
  return {
    name,
    head,
    hashesAt: (height) => {
      const hashes = known.get(height) ?? ask(height)
      known.set(height, hashes)
      return hashes
    },
  }
}

export async function compare(
  context: RecoverContext,
  stores: readonly OpenStore[],
): Promise<Compared & { readonly says: readonly string[] }> {
  const { hashesOnDa, onDa, fullNodes } = await readPublished(context, fact(context, 'weighRecover'))
  const da: Holder = {
    name: 'DA',
    head: onDa,
    hashesAt: (height) => Promise.resolve([...(hashesOnDa.get(height) ?? [])]),
  }
  const others = fullNodes.filter((one) =>
    stores.every(
      ({ host }) => host.spec.home !== one.host.spec.home || host.spec.name !== one.host.spec.name,
    ),
  )
  const published = [...(onDa === 0 ? [] : [da]), ...others.map((one) => holderOf(context, one, one.by))]
  const compared = await compareStores(
    stores.map((one) => holderOf(context, one)),
    published,
  )
  return { ...compared, says: await branchesInWords(compared, published) }
}

/**
 * The members of a running cluster whose stores need no other proof, so that a planned recovery has no downtime for it.
 * None while any member refuses a block, because its leader may be the one that is wrong.
 */
export async function soundAmong(context: RecoverContext, hosts: readonly Host[]): Promise<string[]> {
  const seen = await probeMembers(context, hosts)
  const logs = await Promise.all(hosts.map((host) => eventsOfUnit(context, host)))
  if (logs.some((events) => refusedBlock(events) !== null)) return []
  const open = seen.filter(isIn).map(({ host, height }) => ({ host, height: height ?? 0 }))
  if ((await compare(context, open)).forkAt !== null) return []
  const hasClients = fact(context, 'check').execution !== undefined
  return seen.flatMap((one, k) =>
    isIn(one) && (hasClients || hasUsedItsState(logs[k] ?? [])) ? [one.host.spec.name] : [],
  )
}
