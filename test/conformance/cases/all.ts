import type { Case } from '../case.ts'
import { clusterCases } from './cluster.ts'
import { daCases } from './da.ts'
import { daMemberCases } from './da-members.ts'
import { guardCases } from './guard.ts'
import { harmCases } from './harms.ts'
import { homeCases } from './home.ts'
import { queueCases } from './queue.ts'
import { refusalCases } from './refusals.ts'
import { replaceCases } from './replace.ts'
import { rpcCases } from './rpc.ts'
import { settingCases } from './settings.ts'
import { singleCases } from './single.ts'
import { stopCases } from './stop.ts'
import { storeCases } from './store.ts'

export const groups: Readonly<Record<string, readonly Case[]>> = {
  home: homeCases,
  settings: settingCases,
  'single sequencer': [...singleCases, ...stopCases],
  RPC: rpcCases,
  store: storeCases,
  queue: queueCases,
  DA: [...daCases, ...daMemberCases],
  refusals: refusalCases,
  cluster: clusterCases,
  'a replacement of members': replaceCases,
  harms: harmCases,
  'the guard': guardCases,
}
