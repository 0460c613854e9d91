import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import { hostFiles, type LabInfo, labFiles } from '../../lab/layout.ts'

/** Bytes that are allowed only in a few files of the hosts. */
interface Canary {
  readonly name: string
  readonly bytes: string
}

/** How often processes are read; a command's arguments are visible as long as it runs. */
const sampleEveryMs = 300

/**
 * The watches of this test's process. Labs that run side by side look at the same processes, which are read once for
 * all.
 */
const watching = new Set<SecretWatch>()
let sampling: NodeJS.Timeout | undefined

/** Files larger than this are the database's preallocated ones. */
const fileBytesMax = 8_000_000

/**
 * Searches everything that a lab leaves for secrets: files of the hosts and the state directory, evha's output, and the
 * arguments and environments of processes, which are sampled while the lab runs. Each lab has its own passphrase and
 * keys, so a hit is a leak.
 */
export class SecretWatch {
  readonly #lab: LabInfo
  #canaries: readonly Canary[]
  /** A bare lab gets its secrets while it runs, so earlier text is kept and searched for them at the end. */
  readonly #before: (readonly [where: string, text: string])[] = []
  readonly #hits = new Set<string>()
  /** The command line of each process at its last search; a process is searched again when that changes. */
  readonly #searched = new Map<string, string>()
  #filesSeen = 0

  constructor(lab: LabInfo) {
    this.#lab = lab
    this.#canaries = canariesOf(lab)
    watching.add(this)
    sampling ??= setInterval(sample, sampleEveryMs).unref()
  }

  /** Takes evha's output, or a report of the test. */
  heard(what: string, text: string): void {
    this.#search(what, text)
  }

  /** @param processes the command line of each process, just read. */
  lookAtProcesses(processes: ReadonlyMap<string, string> = processesNow()): void {
    for (const [pid, called] of processes) {
      if (this.#searched.get(pid) === called) continue
      this.#searched.set(pid, called)
      const short = called.replaceAll('\0', ' ').slice(0, 60)
      this.#search(`the cmdline of a process: ${short}`, called)
      this.#search(`the environ of a process: ${short}`, readIfThere(join('/proc', pid, 'environ')))
    }
  }

  /** Ends the watch, searches the files, and returns where a secret was found. Throws when it has seen nothing at all. */
  end(): string[] {
    watching.delete(this)
    if (watching.size === 0) {
      clearInterval(sampling)
      sampling = undefined
    }
    this.lookAtProcesses()
    if (this.#lab.bare === true) this.#canaries = canariesOf(this.#lab)
    for (const [where, text] of this.#before.splice(0)) this.#search(where, text)
    const { stateDir } = this.#lab
    for (const path of filesBelow(stateDir)) {
      if (mayHold(stateDir, path)) continue
      this.#filesSeen += 1
      this.#search(relative(stateDir, path), readIfThere(path))
    }
    // The test may have taken the lab down itself, and then no file is left.
    const isDown = !existsSync(labFiles(stateDir).dir)
    if ((this.#filesSeen === 0 && !isDown) || this.#searched.size === 0)
      throw new Error('the search for secrets saw nothing')
    return [...this.#hits].sort()
  }

  #search(where: string, text: string): void {
    if (this.#lab.bare === true && watching.has(this)) this.#before.push([where, text])
    for (const { name, bytes } of this.#canaries)
      if (text.includes(bytes)) this.#hits.add(`${name} in ${where}`)
  }
}

function sample(): void {
  const processes = processesNow()
  for (const watch of watching) watch.lookAtProcesses(processes)
}

function processesNow(): Map<string, string> {
  const found = new Map<string, string>()
  for (const pid of readdirSync('/proc')) {
    if (!/^\d+$/.test(pid)) continue
    const called = readIfThere(join('/proc', pid, 'cmdline'))
    if (called !== '') found.set(pid, called)
  }
  return found
}

function canariesOf(lab: LabInfo): Canary[] {
  const found: Canary[] = []
  for (const { name, dir, ssh } of lab.hosts) {
    const at = hostFiles(dir)
    const config = join(at.home, 'config')
    found.push({ name: 'the passphrase', bytes: readIfThere(at.passphrase) })
    for (const file of ['signer.json', 'node_key.json'])
      found.push({ name: `the private key of ${name} in ${file}`, bytes: privateKeyIn(join(config, file)) })
    // A line from the middle of the PEM file, because every such file has the same head and foot.
    const key = readIfThere(ssh.identityFile).split('\n')
    found.push({ name: "the operator's SSH key", bytes: key[Math.floor(key.length / 2)] ?? '' })
  }
  const some = found.filter(({ bytes }) => bytes.length >= 16)
  for (const wanted of lab.bare === true ? ['SSH key'] : ['passphrase', 'signer.json', 'SSH key'])
    if (!some.some(({ name }) => name.includes(wanted)))
      throw new Error(`the lab has no secret like ${wanted}`)
  return some
}

function privateKeyIn(path: string): string {
  if (!existsSync(path)) return ''
  const file = JSON.parse(readFileSync(path, 'utf8')) as { priv_key?: string; priv_key_encrypted?: string }
  return file.priv_key ?? file.priv_key_encrypted ?? ''
}

/** The places where a secret belongs, and the database's preallocated files. */
function mayHold(stateDir: string, path: string): boolean {
  const lab = labFiles(stateDir)
  if (path === lab.plan || path.startsWith(`${lab.ssh}/`)) return true
  return /\/((?:config|keys)\/(signer\.json(\.set-aside-by-evha)?|node_key\.json)|etc\/ev-node\/passphrase)$/.test(
    path,
  )
}

function filesBelow(dir: string): string[] {
  return readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => (statSync(path, { throwIfNoEntry: false })?.size ?? 0) <= fileBytesMax)
}

/** Empty when the file is gone or not readable for us. */
function readIfThere(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}
