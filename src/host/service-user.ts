import type { Command } from '../base/command.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { fact, type StepContext } from '../step-kit/step.ts'

/** What laying a member needs from the first inspection of the hosts, in every procedure. */
export interface MemberFacts {
  check: { readonly user: string; readonly passphraseFile: string; readonly binarySha256: string }
}

export type KnowsUser = Pick<StepContext<{ check: Pick<MemberFacts['check'], 'user'> }>, 'facts'>

/** The user the node runs as on this host; empty for root. */
export function serviceUser(context: KnowsUser, spec: NodeSpec): string {
  return spec.user ?? fact(context, 'check').user
}

/** Where the node finds its passphrase on this host: from the runbook, or from the live unit. */
export function passphraseFileOf(spec: NodeSpec, live: string): string {
  return spec.passphraseFile ?? live
}

/** argv as the service user, so that root owns no file of the node. */
export function asServiceUser(user: string, argv: Command['argv']): Command['argv'] {
  return user === '' ? argv : ['runuser', '-u', user, '--', ...argv]
}
