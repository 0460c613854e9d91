import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

/** A fault of a workstation's disk, or the end of the writing process. */
export type DiskFault =
  | { readonly kind: 'full'; readonly keeps: number }
  /** This many bytes arrive before the process is gone. */
  | { readonly kind: 'killed'; readonly keeps: number }

/** Lets the simulation see what a process on a workstation does with the disk. */
export interface Watcher {
  /** Called before `bytes` bytes are written to a file. */
  writes(path: string, bytes: number): DiskFault | null
  /** Called after a file was synced to the disk. */
  synced(path: string): void
  readonly dead: boolean
}

interface File {
  bytes: Buffer
  size: number
  /** This many bytes survive a power failure of the workstation. */
  synced: number
  mtimeMs: number
}

/** Thrown into a killed process, whose later actions have no effect. */
export class Gone extends Error {
  constructor() {
    super('this process is gone')
  }
}

/**
 * The disk of one workstation: a file system in memory, which keeps runs cheap and puts faults exactly where the test
 * wants them.
 */
export class Disk {
  readonly files = new Map<string, File>()
  readonly dirs = new Set<string>(['/'])
  /** The process that last created each name. */
  readonly holders = new Map<string, Watcher>()

  text(path: string): string | null {
    const file = this.files.get(path)
    return file === undefined ? null : file.bytes.toString('utf8', 0, file.size)
  }

  write(path: string, text: string): void {
    const bytes = Buffer.from(text)
    this.files.set(path, { bytes, size: bytes.length, synced: bytes.length, mtimeMs: 0 })
    for (let at = parent(path); at !== '/'; at = parent(at)) this.dirs.add(at)
  }

  /** Simulates a power failure. True when a file with this name lost bytes that were not synced. */
  losesPower(name: string): boolean {
    let lost = false
    for (const [path, file] of this.files) {
      if (!path.endsWith(name) || file.size <= file.synced) continue
      file.size = file.synced
      lost = true
    }
    return lost
  }
}

interface Handle {
  readonly disk: Disk
  readonly file: File
  readonly path: string
  readonly watcher: Watcher
  /** Where the next read begins. */
  position: number
}

const root = '/evha-simulated/'
const disks = new Map<string, { readonly disk: Disk; readonly watcher: Watcher }>()
const handles = new Map<number, Handle>()
let nextHandle = 1_000_000
let nextProcess = 0

/** For a view that no fault strikes. */
export const unwatched: Watcher = { writes: () => null, synced: () => undefined, dead: false }

/** Gives one process a view of the disk as its state directory. `free` ends that view. */
export function mount(disk: Disk, watcher: Watcher): { readonly path: string; readonly free: () => void } {
  const name = String(++nextProcess)
  disks.set(name, { disk, watcher })
  return { path: `${root}${name}`, free: () => void disks.delete(name) }
}

/** After a run: files that killed processes left open or mounted would keep their whole world in memory. */
export function discard(disk: Disk): void {
  for (const [name, mounted] of disks) if (mounted.disk === disk) disks.delete(name)
  for (const [handle, opened] of handles) if (opened.disk === disk) handles.delete(handle)
}

interface Place {
  readonly disk: Disk
  readonly watcher: Watcher
  readonly path: string
}

function placeOf(given: unknown): Place | null {
  if (typeof given !== 'string' || !given.startsWith(root)) return null
  const end = given.indexOf('/', root.length)
  const name = end === -1 ? given.slice(root.length) : given.slice(root.length, end)
  const mounted = disks.get(name)
  if (mounted === undefined) throw new Gone()
  const path = end === -1 ? '/' : given.slice(end)
  const { disk, watcher } = mounted
  return { disk, watcher, path: path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path }
}

function living(given: unknown): Place | null {
  const place = placeOf(given)
  if (place?.watcher.dead === true) throw new Gone()
  return place
}

/**
 * These errors occur by the thousand when files are looked for, so they get no stack. A random name would differ in
 * each replay.
 */
function failing(code: string, path: string): NodeJS.ErrnoException {
  const same = path.endsWith('.new') ? path.replace(/\.[0-9a-f]+\.new$/, '.new') : path
  const error = Object.create(Error.prototype) as NodeJS.ErrnoException
  error.message = `${code}: ${same}`
  error.code = code
  return error
}

const parent = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/'

function opened({ disk, watcher, path }: Place, flags: number | string): number {
  const { O_CREAT, O_EXCL } = fs.constants
  const creates = typeof flags === 'string' ? /[wa]/.test(flags) : (flags & O_CREAT) !== 0
  const exclusive = typeof flags === 'string' ? flags.includes('x') : (flags & O_EXCL) !== 0
  let file = disk.files.get(path)
  if (disk.dirs.has(path)) file = { bytes: Buffer.alloc(0), size: 0, synced: 0, mtimeMs: 0 }
  else if (file === undefined) {
    if (!creates) throw failing('ENOENT', path)
    if (!disk.dirs.has(parent(path))) throw failing('ENOENT', path)
    file = { bytes: Buffer.alloc(256), size: 0, synced: 0, mtimeMs: 0 }
    disk.files.set(path, file)
  } else if (exclusive) throw failing('EEXIST', path)
  else if (typeof flags === 'string' && flags.startsWith('w')) file.size = 0
  const handle = nextHandle++
  handles.set(handle, { disk, file, path, watcher, position: 0 })
  return handle
}

function put(file: File, bytes: Buffer): void {
  const needed = file.size + bytes.length
  if (needed > file.bytes.length) {
    const grown = Buffer.alloc(Math.max(needed, file.bytes.length * 2))
    file.bytes.copy(grown, 0, 0, file.size)
    file.bytes = grown
  }
  bytes.copy(file.bytes, file.size)
  file.size = needed
}

function written({ file, path, watcher }: Handle, bytes: Buffer): number {
  if (watcher.dead) throw new Gone()
  const fault = watcher.writes(path, bytes.length)
  if (fault === null) {
    put(file, bytes)
    return bytes.length
  }
  put(file, bytes.subarray(0, fault.keeps))
  throw fault.kind === 'full' ? failing('ENOSPC', path) : new Gone()
}

type Fs = typeof fs
type Name = keyof Fs

/** Calls with a simulated path or handle are answered here, and all others by the real file system. */
const simulated: { readonly [name: string]: (place: Place, ...args: unknown[]) => unknown } = {
  openSync: (place, flags) => opened(place, flags as string | number),
  readFileSync: ({ disk, path }, options) => {
    const file = disk.files.get(path)
    if (file === undefined) throw failing('ENOENT', path)
    if (options !== undefined) return file.bytes.toString('utf8', 0, file.size)
    return Buffer.from(file.bytes.subarray(0, file.size))
  },
  writeFileSync: (place, content) => {
    const handle = opened(place, 'w')
    written(handles.get(handle) as Handle, Buffer.from(content as string))
    handles.delete(handle)
  },
  existsSync: ({ disk, path }) => disk.files.has(path) || disk.dirs.has(path),
  mkdirSync: ({ disk, path }) => {
    for (let at = path; at !== '/'; at = parent(at)) disk.dirs.add(at)
  },
  readdirSync: ({ disk, path }) => {
    if (!disk.dirs.has(path)) throw failing('ENOENT', path)
    const lead = path === '/' ? '/' : `${path}/`
    return [...disk.files.keys(), ...disk.dirs]
      .filter((one) => one.startsWith(lead) && one.length > lead.length && !one.includes('/', lead.length))
      .map((one) => one.slice(lead.length))
  },
  statSync: ({ disk, path }, options) => {
    const file = disk.files.get(path)
    if (file === undefined && !disk.dirs.has(path)) {
      if ((options as { throwIfNoEntry?: boolean } | undefined)?.throwIfNoEntry === false) return undefined
      throw failing('ENOENT', path)
    }
    return {
      size: file?.size ?? 0,
      mtimeMs: file?.mtimeMs ?? 0,
      isFile: () => file !== undefined,
      isDirectory: () => file === undefined,
    }
  },
  rmSync: ({ disk, path }) => {
    for (const one of [...disk.files.keys()])
      if (one === path || one.startsWith(`${path}/`)) disk.files.delete(one)
    for (const one of [...disk.dirs]) if (one === path || one.startsWith(`${path}/`)) disk.dirs.delete(one)
  },
  renameSync: ({ disk, path, watcher }, target) => {
    const to = living(target)?.path ?? ''
    disk.holders.set(to, watcher)
    const file = disk.files.get(path)
    if (file !== undefined) {
      disk.files.delete(path)
      disk.files.set(to, file)
      return
    }
    if (!disk.dirs.has(path)) throw failing('ENOENT', path)
    for (const [one, entry] of [...disk.files])
      if (one.startsWith(`${path}/`)) {
        disk.files.delete(one)
        disk.files.set(`${to}${one.slice(path.length)}`, entry)
      }
    for (const one of [...disk.dirs])
      if (one === path || one.startsWith(`${path}/`)) {
        disk.dirs.delete(one)
        disk.dirs.add(`${to}${one.slice(path.length)}`)
      }
  },
  linkSync: ({ disk, path, watcher }, target) => {
    const to = living(target)?.path ?? ''
    if (disk.files.has(to)) throw failing('EEXIST', to)
    const file = disk.files.get(path)
    if (file === undefined) throw failing('ENOENT', path)
    disk.files.set(to, file)
    disk.holders.set(to, watcher)
  },
}

const byHandle: { readonly [name: string]: (handle: Handle, ...args: unknown[]) => unknown } = {
  writeSync: (handle, content, offset, length) => {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(content as string)
    return written(
      handle,
      typeof offset === 'number' && Buffer.isBuffer(content)
        ? bytes.subarray(offset, offset + ((length as number | undefined) ?? bytes.length))
        : bytes,
    )
  },
  readSync: (handle, into, offset, length) => {
    const end = Math.min(handle.file.size, handle.position + (length as number))
    const count = handle.file.bytes.copy(into as Buffer, offset as number, handle.position, end)
    handle.position = end
    return count
  },
  fsyncSync: ({ file, path, watcher }) => {
    if (watcher.dead) throw new Gone()
    file.synced = file.size
    watcher.synced(path)
    if (watcher.dead) throw new Gone()
  },
  fstatSync: ({ file }) => ({ size: file.size }),
  ftruncateSync: ({ file, watcher }, size) => {
    if (watcher.dead) throw new Gone()
    file.size = size as number
    file.synced = Math.min(file.synced, file.size)
  },
}

let installed = false

/** Adds the simulated disks to the real one for the whole process. Only paths below `/evha-simulated/` are affected. */
export function installDisks(): void {
  if (installed) return
  installed = true
  // Every command of every simulated host listens to one signal.
  EventEmitter.defaultMaxListeners = 0
  Error.stackTraceLimit = 5
  const table = fs as unknown as Record<string, (...args: unknown[]) => unknown>
  for (const [name, work] of Object.entries(simulated)) {
    const real = table[name as Name] as (...args: unknown[]) => unknown
    table[name] = (first, ...rest) => {
      const place = living(first)
      return place === null ? real(first, ...rest) : work(place, ...rest)
    }
  }
  for (const [name, work] of Object.entries(byHandle)) {
    const real = table[name as Name] as (...args: unknown[]) => unknown
    table[name] = (first, ...rest) => {
      const handle = handles.get(first as number)
      return handle === undefined ? real(first, ...rest) : work(handle, ...rest)
    }
  }
  // The log closes its file without waiting for it.
  for (const name of ['fsync', 'close'] as const) {
    const real = table[name] as (...args: unknown[]) => unknown
    table[name] = (first, done, ...rest) => {
      if (!handles.has(first as number)) return real(first, done, ...rest)
      if (name === 'close') handles.delete(first as number)
      queueMicrotask(() => (done as (error: null) => void)(null))
      return undefined
    }
  }
  const close = fs.closeSync
  fs.closeSync = (handle) => {
    if (!handles.delete(handle)) close(handle)
  }
  syncBuiltinESMExports()
}
