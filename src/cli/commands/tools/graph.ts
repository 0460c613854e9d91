import { Argument, type Command, Option } from 'commander'
import type { Phase } from '../../../machine/context.ts'
import { edges, stateFacts } from '../../../machine/graph.ts'
import { procedures } from '../../../run/procedures/all.ts'
import { migration } from '../../../run/procedures/migrate.ts'
import { procedureNamed } from '../../../run/procedures/procedure-in.ts'
import { graphPage, phaseDiagram, phases } from '../../../ui/text/graph.ts'
import { explain } from '../../help.ts'
import { jsonOf } from '../../json/schema.ts'
import type { Act } from '../../result.ts'

/** `evha graph` */
export function addGraph(program: Command, act: Act): void {
  explain(program.command('graph'), 'draw the states of a procedure as Mermaid diagrams', [
    ['evha graph > states.md', 'write Markdown with an overview, and a diagram for each phase'],
    ['evha graph --phase window', 'draw only one phase'],
    ['evha graph restart', 'draw a restart in place of the migration'],
    ['evha graph --json', 'print states and transitions as JSON'],
  ])
    .addArgument(
      new Argument('[procedure]', 'the procedure to draw')
        .choices(procedures.map(({ name }) => name))
        .default(migration.name),
    )
    .addOption(new Option('--phase <phase>', 'draw only this phase').choices(Object.keys(phases)))
    .action((procedure: string, { phase }: { phase?: Phase }) =>
      act(() => {
        const { machine } = procedureNamed(procedure)
        const graph = { states: stateFacts(machine), edges: edges(machine) }
        const text = phase === undefined ? graphPage(graph) : phaseDiagram(graph, phase)
        return { exitCode: 0, json: jsonOf('graph', graph), text }
      }),
    )
}
