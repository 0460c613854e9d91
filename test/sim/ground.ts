import { listenerText } from '../../src/host/sockets.ts'
import type { SimHost } from './host.ts'
import { room } from './modelled.ts'
import type { Ground, Io, Job } from './shell/ground.ts'
import { globOf } from './shell/patterns.ts'
import { Shell } from './shell/run.ts'
import type { Soon } from './shell/soon.ts'
import type { Node } from './shell/tree.ts'
import { listChanges, listFiles, readFiles } from './store-tools.ts'
import { toolNamed } from './tools.ts'

/** The Raft port of a host, if it is open. */
const listeners = (host: SimHost): string =>
  host.hasMember ? `0:${listenerText(host.spec.address, host.spec.raftPort)}\n` : ''

/** The functions of no-links.sh, and the variable that each sets. */
const namedBy = new Map([
  ['resolve', 'real'],
  ['pin', 'pinned'],
  ['open_file', 'opened'],
  ['create_file', 'opened'],
])

/** A simulated host as a shell on it sees it. */
export class HostGround implements Ground {
  readonly host: SimHost
  readonly border: () => void

  constructor(host: SimHost, border: () => void) {
    this.host = host
    this.border = border
  }

  readText(path: string): string | null {
    if (path === '/proc/uptime')
      return `${((this.host.sim.timeline.now - this.host.bootedMs) / 1000).toFixed(2)} 0.00\n`
    if (path === '/proc/sys/kernel/random/boot_id') return `${this.host.bootId}\n`
    if (path === '/proc/net/tcp') return listeners(this.host)
    if (path === '/proc/net/tcp6') return ''
    return this.host.files.read(path)
  }

  writeText(path: string, text: string, append: boolean): boolean {
    return this.host.files.write(path, text, append)
  }

  isDirectory(path: string): boolean {
    return this.host.files.isDir(path)
  }

  paths(glob: string): readonly string[] {
    const { files } = this.host
    let found = ['']
    for (const [i, name] of glob.split('/').entries()) {
      if (i === 0) continue
      const fits = globOf(name)
      found = found.flatMap((dir) =>
        files
          .list(dir === '' ? '/' : dir)
          .filter((one) => fits.test(one) && (name.startsWith('.') || !one.startsWith('.')))
          .map((one) => `${dir}/${one}`),
      )
    }
    return found
  }

  run(shell: Shell, argv: readonly string[], io: Io): Soon<number> {
    return toolNamed(this.host, argv[0] ?? '')({ host: this.host, ground: this, shell, io }, argv.slice(1))
  }

  background(shell: Shell, body: Node, io: Io): Job {
    const job: Job = { code: null }
    this.host.drive(
      (border) => new Shell(new HostGround(this.host, border), shell.args, shell).body(body, io),
      (code) => {
        job.code = code
      },
    )
    return job
  }

  native(shell: Shell, name: string, args: readonly string[], io: Io): number | null {
    // Every host has one disk, which forgets nothing that was written.
    if (name === 'sync_store') return 0
    // No simulated store has a memtable, or takes a setting.
    if (name === 'read_store_settings') return 0
    // No simulated user makes a link, so every path is what it names.
    const variable = namedBy.get(name)
    if (variable !== undefined) {
      const [path = ''] = args
      shell.set(variable, path)
      if (name !== 'create_file') return 0
      this.host.files.remove(path)
      return this.writeText(path, '', false) ? 0 : 1
    }
    if (name === 'room') io.out.write(room(this.host, args))
    else if (name === 'list_files') io.out.write(listFiles(this.host, args))
    else if (name === 'list_changes') {
      const changes = listChanges(this.host, args)
      if (changes === null) return 1
      io.out.write(changes)
    } else if (name === 'read_files') {
      io.out.write(readFiles(this.host, args, io.stdin.text))
      io.stdin.text = ''
    } else return null
    return 0
  }

  closedFile(shell: Shell, path: string): void {
    this.host.unlock(shell, path)
  }

  closed(shell: Shell): void {
    this.host.unlock(shell)
  }
}
