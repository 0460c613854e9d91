import { digestOf } from '../files.ts'
import { sha256 } from '../sha256.ts'
import { type Call, complain, split, type Tools } from './call.ts'

function grep(call: Call, args: readonly string[]): number {
  const { options, names } = split(args)
  const patterns = names.splice(0, Math.max(1, options.filter((option) => option === '-e').length))
  const files = names
  const special = options.some((option) => option.includes('F')) ? /[.*+?^${}()|[\]\\]/g : /[|+?(){}]/g
  const regex = new RegExp(patterns.map((one) => one.replace(special, '\\$&')).join('|'), 'm')
  const texts = files.length === 0 ? [call.io.stdin.text] : files.map((file) => call.ground.readText(file))
  if (texts.some((text) => text === null)) return 2
  const lines = texts
    .flatMap((text) => (text ?? '').split('\n'))
    .filter((line) => line !== '' && regex.test(line))
  if (!options.some((option) => option.includes('q')))
    for (const line of lines) call.io.out.write(`${line}\n`)
  return lines.length > 0 ? 0 : 1
}

function sed(call: Call, args: readonly string[]): number {
  const [, start] = /da_start_height.*\\1(\d+)\/$/.exec(args[1] ?? '') ?? []
  if (args[0] === '-i' && start !== undefined) {
    const { files } = call.host
    const genesis = args[2] ?? ''
    files.write(genesis, (files.read(genesis) ?? '').replace(/(?<="da_start_height": ?)0/, start))
    return 0
  }
  if (args[0]?.includes('RequiresMountsFor') === true) {
    const paths = call.io.stdin.text.split('\n').filter(Boolean)
    if (paths.length > 0) call.io.out.write('\n[Unit]\n')
    for (const path of paths) call.io.out.write(`RequiresMountsFor="${path}"\n`)
    return 0
  }
  const [, expression = '', file = ''] = args
  // The names in an environment file.
  if (expression.includes('(export')) {
    for (const name of call.host.files.read(file)?.match(/^\w+(?==)/gm) ?? []) call.io.out.write(`${name}\n`)
    return 0
  }
  const lead = /^s\/\^([A-Za-z]+=)\/\/p$/.exec(expression)?.[1]
  if (lead !== undefined && file === '') {
    for (const line of call.io.stdin.text.split('\n'))
      if (line.startsWith(lead)) call.io.out.write(`${line.slice(lead.length)}\n`)
    return 0
  }
  if (!expression.includes('"pub_key"')) throw new Error(`nobody has modelled sed ${args.join(' ')}`)
  const text = call.host.files.read(file)
  if (text === null) return complain(call, `sed: can't read ${file}: No such file or directory`) && 2
  const lines = text.split('\n')
  for (const [k, line] of lines.entries()) {
    const found = /.*"pub_key"\s*:\s*"([^"]*)".*/.exec(line)
    // A last line without a newline is printed without one.
    if (found !== null) call.io.out.write(`${found[1]}${k === lines.length - 1 ? '' : '\n'}`)
  }
  return 0
}

/** Programs that read text and print a part of it. */
export const textTools: Tools = {
  cat: (call, args) => {
    const { names } = split(args)
    if (names.length === 0) {
      call.io.out.write(call.io.stdin.text)
      call.io.stdin.text = ''
    }
    for (const name of names) {
      const text = call.host.files.read(name)
      if (text === null) return complain(call, `cat: ${name}: No such file or directory`)
      call.io.out.write(text)
    }
    return 0
  },
  head: (call, args) => {
    const [option, bytes = '0', file] = args
    if (option === '-n' && args.length === 2) {
      const lines = call.io.stdin.text.split(/(?<=\n)/)
      call.io.out.write(lines.slice(0, Number(args[1])).join(''))
      return 0
    }
    if (option !== '-c') throw new Error(`nobody has modelled head ${args.join(' ')}`)
    const text = Buffer.from(file === undefined ? call.io.stdin.text : (call.host.files.read(file) ?? ''))
    call.io.out.write(text.subarray(0, Number(bytes)).toString())
    if (file === undefined) call.io.stdin.text = text.subarray(Number(bytes)).toString()
    return 0
  },
  tail: (call, args) => {
    const text = call.host.files.read(args[2] ?? '')
    if (args[0] === '-c' && args[1]?.startsWith('+') === true && text !== null) {
      call.io.out.write(
        Buffer.from(text)
          .subarray(Number(args[1].slice(1)) - 1)
          .toString(),
      )
      return 0
    }
    if (args[0] !== '-n' || text === null) return complain(call, `tail: cannot open '${args[2]}'`)
    call.io.out.write(
      text
        .split('\n')
        .slice(-Number(args[1]) - 1)
        .join('\n'),
    )
    return 0
  },
  grep,
  sed,
  cut: ({ io }, args) => {
    if (args.join('') !== '-d -f1') throw new Error(`nobody has modelled cut ${args.join(' ')}`)
    io.out.write(io.stdin.text.replace(/ .*/g, ''))
    return 0
  },
  awk: (_call, args) => {
    // Every host has one disk, so nothing is mounted below a store.
    if (args.at(-1) === '/proc/self/mountinfo') return 0
    throw new Error(`nobody has modelled awk ${args.join(' ')}`)
  },
  base64: (call, args) => {
    const file = args.includes('--') ? call.host.files.read(args.at(-1) ?? '') : null
    call.io.out.write(Buffer.from(file ?? call.io.stdin.text).toString('base64'))
    call.io.stdin.text = ''
    return 0
  },
  sha256sum: (call, args) => {
    const { names } = split(args)
    if (names.length === 0) {
      const { text, path = '' } = call.io.stdin
      const file = call.host.files.at(path)
      call.io.out.write(`${file?.content === text ? digestOf(file) : sha256(text)}  -\n`)
      call.io.stdin.text = ''
    }
    for (const name of names) {
      const text = call.host.files.read(name)
      if (text === null) return complain(call, `sha256sum: ${name}: No such file or directory`)
      call.io.out.write(`${sha256(text)}  ${name}\n`)
    }
    return 0
  },
}
