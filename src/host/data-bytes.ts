import { reads, script } from '../base/command.ts'
import { homeFiles } from '../evnode/home.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

export const inspectSize = ({ home }: Pick<NodeSpec, 'home'>) =>
  reads(
    'see how large its data is',
    script('du -s -L --exclude=evha-old --block-size=1 -- "$1" | cut -f 1', homeFiles(home).data),
    // A store of hundreds of GB has thousands of files.
    { timeoutMs: 60_000 },
  )

/** The disk space of a node's data, without holes. */
export const dataBytesOf = async (context: CommonContext, host: Host): Promise<number> =>
  Number(await runOk(context, host, inspectSize(host.spec))) || 0
