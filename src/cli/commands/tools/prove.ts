import { Argument, type Command } from 'commander'
import { proveCluster } from '../../../machine/proof/cluster/prove.ts'
import { type Proof, prove, withCluster } from '../../../machine/proof/prove.ts'
import { procedures } from '../../../run/procedures/all.ts'
import { procedureNamed } from '../../../run/procedures/procedure-in.ts'
import { proofText } from '../../../ui/text/proof.ts'
import { explain } from '../../help.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Act, Result } from '../../result.ts'

/** `evha prove` */
export function addProve(program: Command, act: Act): void {
  explain(program.command('prove'), "search evha's procedures for an unsafe path; contacts no host", [
    ['evha prove', 'if there is an unsafe path, print its steps and exit with 3'],
    ['evha prove migrate', 'search only the migration'],
    ['evha prove cluster', 'search only the model of a running cluster and its guards'],
    ['evha prove --json', 'the same as JSON'],
  ])
    .addArgument(
      new Argument('[procedure]', 'search only this procedure').choices([
        ...procedures.map(({ name }) => name),
        'cluster',
      ]),
    )
    .action((name: string | undefined) => act(() => proofResult(proofOf(name))))
}

function proofOf(name: string | undefined): Proof {
  if (name !== undefined && name !== 'cluster') return prove([procedureNamed(name).proof])
  const chosen = name === undefined ? procedures : []
  return withCluster(prove(chosen.map(({ proof }) => proof)), proveCluster())
}

/** Exit 3 when a path is unsafe, as for a preflight of evha itself; nothing was changed. */
export function proofResult(proof: Proof): Result {
  return { exitCode: proof.ok ? 0 : 3, json: jsonOf('proof', proof), text: proofText(proof) }
}
