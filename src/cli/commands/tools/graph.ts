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
  explain(program.command('graph'), 'the states of a run and their transitions, as Mermaid diagrams', [
    ['evha graph > states.md', 'Markdown: an overview, and one diagram a phase'],
    ['evha graph --phase window', 'the diagram of one phase alone'],
    ['evha graph restart', 'the states of a restart'],
    ['evha graph --json', 'states and edges for a program'],
  ])
    .addArgument(
      new Argument('[procedure]', 'whose states')
        .choices(procedures.map(({ name }) => name))
        .default(migration.name),
    )
    .addOption(new Option('--phase <phase>', 'only this phase').choices(Object.keys(phases)))
    .action((procedure: string, { phase }: { phase?: Phase }) =>
      act(() => {
        const { machine } = procedureNamed(procedure)
        const graph = { states: stateFacts(machine), edges: edges(machine) }
        const text = phase === undefined ? graphPage(graph) : phaseDiagram(graph, phase)
        return { exitCode: 0, json: jsonOf('graph', graph), text }
      }),
    )
}
