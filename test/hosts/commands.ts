// One of evha's commands, run on a host without the procedure around it.

import { expect } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { quoteAll } from '../../src/base/quote.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { runOnHost } from '../site/site.ts'
import type { Hosts } from './hosts.ts'

export const specOf = ({ runbook }: Hosts, host: string) =>
  loadRunbook(runbook).nodes.find(({ name }) => name === host) ?? expect.fail(`no ${host}`)

export const runCommandOnHost = (hosts: Hosts, host: string, { argv }: Command) =>
  runOnHost(hosts, host, 'sh', quoteAll(argv))
