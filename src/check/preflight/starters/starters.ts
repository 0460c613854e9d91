import { reads, sh } from '../../../base/command.ts'
import { unitPath } from '../../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'

/** A process of a host that may be the node. */
export interface HostProcess {
  readonly pid: number
  readonly parentPid: number
  readonly user: string
  /** Its control groups, as the kernel names them. */
  readonly cgroup: string
  /** The program it runs, symlinks resolved. */
  readonly program: string
  readonly workingDirectory: string
  readonly argv: readonly string[]
  /** The names of its environment variables. The values are not read, because they may be secret. */
  readonly variables: readonly string[]
}

/** A line of a file that may start the node without the operator. */
export interface StarterLine {
  readonly file: string
  readonly line: string
}

/** What runs the node on a host, or could start it, besides its unit. */
export interface Starters {
  readonly processes: readonly HostProcess[]
  /** Units that trigger the node's unit, such as a timer. */
  readonly triggers: readonly string[]
  readonly lines: readonly StarterLine[]
}

/** One read-only inspection: prints `key` and tab-separated words. With `chain` it leaves out what starts another chain. */
export function findStarters(spec: NodeSpec, chain = '') {
  return reads(
    'look for other starters of the node',
    sh('find-starters.sh', {
      home: spec.home,
      binary: spec.binary,
      unit: spec.unit,
      file: unitPath(spec),
      chain,
    }),
  )
}

export function readStarters(text: string): Starters {
  const rows = text.split('\n').map((line) => line.split('\t'))
  const all = (key: string) => rows.filter(([name]) => name === key).map(([, ...rest]) => rest)
  return {
    processes: all('process').map(
      ([pid, parent, user = '', cgroup = '', program = '', cwd = '', names = '', ...argv]) => ({
        pid: Number(pid),
        parentPid: Number(parent),
        user,
        cgroup,
        program: program.replace(/ \(deleted\)$/, ''),
        workingDirectory: cwd,
        variables: names.split(' ').filter(Boolean),
        // The kernel ends every word with a zero byte, the last one too.
        argv: argv.at(-1) === '' ? argv.slice(0, -1) : argv,
      }),
    ),
    triggers: all('trigger').map(([name = '']) => name),
    lines: all('line').map(([file = '', line = '']) => ({ file, line: line.trim() })),
  }
}
