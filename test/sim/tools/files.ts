import type { Entry } from '../files.ts'
import { bytesOf } from '../files.ts'
import { absolute, type Call, complain, split, type Tools } from './call.ts'
import { find } from './find.ts'

function move(call: Call, args: readonly string[]): number {
  const { files } = call.host
  const { options, names } = split(args)
  const [from = '', target = ''] = names
  const dir = target.replace(/\/$/, '')
  const to =
    files.isDir(dir) && !options.some((one) => one.includes('T'))
      ? `${dir}/${from.split('/').at(-1)}`
      : target
  return files.rename(from, to)
    ? 0
    : complain(call, `mv: cannot move '${from}' to '${to}': No such file or directory`)
}

function copy(call: Call, args: readonly string[]): number {
  const { files } = call.host
  const { options, names } = split(args)
  const [from = '', target = ''] = names
  const to = files.isDir(target) ? `${target}/${from.split('/').at(-1)}` : target
  const found = files.at(from)
  if (found?.kind !== 'file') return complain(call, `cp: cannot stat '${from}': No such file or directory`)
  if (!files.write(to, found.content))
    return complain(call, `cp: cannot create regular file '${to}': No such file or directory`)
  if (options.some((option) => option.includes('p'))) {
    const made = files.at(to)
    if (made !== undefined) {
      made.mode = found.mode
      made.owner = found.owner
    }
  }
  return 0
}

function change(
  call: Call,
  args: readonly string[],
  apply: (path: string, value: string) => void,
  of: (path: string) => string,
): number {
  const { options, names } = split(args)
  const like = options.find((option) => option.startsWith('--reference='))?.slice('--reference='.length)
  const value = like === undefined ? (names.shift() ?? '') : of(like)
  for (const given of names) {
    const name = absolute(call, given)
    if (!call.host.files.exists(name))
      return complain(call, `cannot access '${name}': No such file or directory`)
    const all = options.includes('-R') ? call.host.files.below(name) : [name]
    for (const path of all) apply(path, value)
  }
  return 0
}

function remove(call: Call, args: readonly string[]): number {
  const { options, names } = split(args)
  const flags = options.join('')
  for (const given of names) {
    const name = absolute(call, given)
    const found = call.host.files.entry(name)
    if (found === undefined) {
      if (!flags.includes('f'))
        return complain(call, `rm: cannot remove '${name}': No such file or directory`)
    } else if (found.kind === 'dir' && !flags.includes('r'))
      return complain(call, `rm: cannot remove '${name}': Is a directory`)
    else call.host.files.remove(name)
  }
  return 0
}

const modeAndOwner = ({ mode, owner }: Entry) => `${mode.toString(8)} ${owner || '0:0'}`

const statFormats: Readonly<Record<string, (file: Entry) => string>> = {
  '%i %s %z': (file) => `1 ${bytesOf(file)} ${file.version} ${modeAndOwner(file)}`,
  '%a %u:%g': modeAndOwner,
  '%a %U:%G': modeAndOwner,
  '%a': ({ mode }) => mode.toString(8),
}

/** Programs that create, move and remove files or change their attributes. */
export const fileTools: Tools = {
  mkdir: (call, args) => {
    const { options, names } = split(args)
    const mode = options.includes('-m') ? names.shift() : undefined
    for (const name of names) {
      const isNew = !call.host.files.exists(name)
      const made = options.some((option) => option.includes('p'))
        ? call.host.files.makeDirs(name)
        : call.host.files.makeDir(name)
      if (!made) return complain(call, `mkdir: cannot create directory '${name}'`)
      if (mode !== undefined && isNew) fileTools['chmod']?.(call, [mode, name])
    }
    return 0
  },
  rm: remove,
  rmdir: (call, args) => {
    for (const name of split(args).names)
      if (!call.host.files.removeEmptyDir(name)) return complain(call, `rmdir: failed to remove '${name}'`)
    return 0
  },
  mv: move,
  // install -b -m MODE -o UID -g GID FROM TO
  install: (call, args) =>
    copy(call, args.slice(-2)) || (fileTools['chmod']?.(call, [args[2] ?? '', ...args.slice(-1)]) as number),
  cp: copy,
  ln: (call, args) => {
    const { options, names } = split(args)
    const [from = '', to = ''] = names
    const made = options.includes('-s') ? call.host.files.symlink(from, to) : call.host.files.link(from, to)
    return made ? 0 : complain(call, `ln: failed to create link '${to}'`)
  },
  chmod: (call, args) =>
    change(
      call,
      args,
      (path, value) => {
        const entry = call.host.files.at(path)
        if (entry !== undefined) entry.mode = Number.parseInt(value, 8)
      },
      (path) => (call.host.files.at(path)?.mode ?? 0).toString(8),
    ),
  chown: (call, args) =>
    change(
      call,
      args,
      (path, value) => {
        const entry = call.host.files.at(path)
        if (entry !== undefined) entry.owner = value === '0:0' ? '' : value
      },
      (path) => call.host.files.at(path)?.owner ?? '',
    ),
  stat: (call, given) => {
    const args = given.filter((arg) => arg !== '-L' && arg !== '--')
    // Every host has one disk.
    if (args[1] === '%d') {
      call.io.out.write('1\n')
      return 0
    }
    const [, format = '', ...paths] = args
    const [fields, print] = Object.entries(statFormats).find(([one]) => format.includes(one)) ?? []
    if (fields !== undefined && print !== undefined) {
      for (const path of paths) {
        const known = call.host.files.at(path)
        if (known === undefined)
          return complain(call, `stat: cannot statx '${path}': No such file or directory`)
        call.io.out.write(`${format.replace(fields, print(known)).replace('%n', path)}\n`)
      }
      return 0
    }
    const file = args[1] === '%s' || args[1] === '%Y' ? call.host.files.at(args[2] ?? '') : undefined
    if (file?.kind !== 'file')
      return complain(call, `stat: cannot statx '${args[2]}': No such file or directory`)
    call.io.out.write(
      `${args[1] === '%s' ? bytesOf(file) : Math.floor((call.host.now - call.host.sim.timeline.now + file.writtenMs) / 1_000)}\n`,
    )
    return 0
  },
  sync: (call, args) => {
    const missing = split(args).names.find((name) => !call.host.files.exists(name))
    return missing === undefined
      ? 0
      : complain(call, `sync: error opening '${missing}': No such file or directory`)
  },
  readlink: (call, args) => {
    // No directory here is a link.
    if (args[0] !== '-f') throw new Error(`nobody has modelled readlink ${args.join(' ')}`)
    for (const name of split(args).names) call.io.out.write(`${absolute(call, name)}\n`)
    return 0
  },
  find,
}
