// Keeps the copies of a large file up to date that a database changes in place: only chunks that differ are sent.

import { changes, reads, script, sh } from '../../base/command.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import { inspectLargeFile, packRanges, readLargeFile } from '../transfer/large-files.ts'
import { type Copy, isBesideChain, timeoutFor, treeOn } from './store-list.ts'
import type { PassOptions } from './store-pass.ts'
import { move, ownerOn, streamsOf } from './store-stream.ts'

/** Each chunk costs a process, so smaller ones would take longer to compare than to send. */
const chunkBytes = 2 * 1024 * 1024
const chunksAtOnce = 512
/** The digests of one run fit into one write to a pipe, so the lines of two cores never mix. */
const runMax = 64

type Sums = Map<number, string>

/** Successive chunks as `[first, count]`. */
function runsOf(chunks: readonly number[]): [number, number][] {
  const runs: [number, number][] = []
  for (const chunk of chunks) {
    const last = runs.at(-1)
    if (last !== undefined && last[0] + last[1] === chunk && last[1] < runMax) last[1]++
    else runs.push([chunk, 1])
  }
  return runs
}

export class ChunkedFile {
  readonly #context: Copy
  readonly #path: string
  readonly #there = new Map<Host, Sums>()
  #size = 0

  constructor(context: Copy, path: string) {
    this.#context = context
    this.#path = path
  }

  /** `isEqual`: each peer has read back what the source had. That proves the copy only if the source was at rest. */
  async pass(options: PassOptions, size: number): Promise<{ bytes: number; isEqual: boolean }> {
    const { from: source, to: peers } = this.#context
    await onEach(peers, (peer) => this.#resize(options, peer, size))
    const withData = await Promise.all([source, ...peers].map((host) => this.#withData(options, host, size)))
    const chunks = [...new Set(withData.flat())].sort((a, b) => a - b)
    this.#size = size
    let [bytes, isEqual] = [0, true]
    for (let from = 0; from < chunks.length; from += chunksAtOnce) {
      this.#context.passing(`copying ${this.#path}: ${Math.floor((100 * from) / chunks.length)} %`)
      const some = chunks.slice(from, from + chunksAtOnce)
      const here: Sums = new Map()
      const unread = (peer: Host, k: number) => {
        const own = new Set(withData[k + 1])
        return some.filter((chunk) => own.has(chunk) && !this.#sumsOn(peer).has(chunk))
      }
      await Promise.all([
        this.#read(options, source, some, here),
        ...peers.map((peer, k) => this.#read(options, peer, unread(peer, k), this.#sumsOn(peer))),
      ])
      const differs = (chunk: number) =>
        !here.has(chunk) || peers.some((peer) => this.#sumsOn(peer).get(chunk) !== here.get(chunk))
      bytes += await this.#send(options, some.filter(differs))
      isEqual &&= !some.some(differs)
    }
    return { bytes, isEqual }
  }

  #sumsOn(peer: Host): Sums {
    const sums = this.#there.get(peer) ?? new Map()
    this.#there.set(peer, sums)
    return sums
  }

  #pathOn(options: PassOptions, host: Host): string {
    return `${treeOn(options, host).root}/${this.#path}`
  }

  async #resize(options: PassOptions, peer: Host, size: number): Promise<void> {
    const sums = this.#sumsOn(peer)
    for (const chunk of sums.keys())
      if (size !== this.#size && (chunk + 1) * chunkBytes > Math.min(size, this.#size)) sums.delete(chunk)
    const resize = sh('resize-copy.sh', {
      root: treeOn(options, peer).root,
      user: ownerOn(this.#context, options, peer),
      path: this.#path,
      size,
    })
    await runOk(this.#context, peer, changes(`give ${this.#path} its size`, resize))
  }

  async #withData(options: PassOptions, host: Host, size: number): Promise<number[]> {
    const printed = await runOk(this.#context, host, inspectLargeFile(treeOn(options, host), this.#path))
    return readLargeFile(printed, size).ranges.flatMap(({ from, to }) => {
      const first = Math.floor(from / chunkBytes)
      return Array.from({ length: Math.ceil(Math.min(to, size) / chunkBytes) - first }, (_, k) => first + k)
    })
  }

  async #read(options: PassOptions, host: Host, chunks: readonly number[], sums: Sums): Promise<void> {
    if (chunks.length === 0) return
    for (const chunk of chunks) sums.delete(chunk)
    const pace = isBesideChain(this.#context, host, options) ? 'gently' : 'still'
    const sum = sh(
      'sum-chunks.sh',
      { path: this.#pathOn(options, host), size: chunkBytes, pace },
      ...runsOf(chunks).flat().map(String),
    )
    const timeoutMs = timeoutFor(this.#context, chunks.length * chunkBytes, 'still')
    const printed = await runOk(
      this.#context,
      host,
      reads(`compare ${this.#path}`, sum, { timeoutMs, often: true }),
    )
    for (const [, chunk, digest = ''] of printed.matchAll(/^(\d+) ([0-9a-f]{32})$/gm))
      sums.set(Number(chunk), digest)
  }

  async #send(options: PassOptions, chunks: readonly number[]): Promise<number> {
    if (chunks.length === 0) return 0
    const [context, path] = [this.#context, this.#path]
    const ranges = runsOf(chunks).map(([first, count]) => ({
      from: first * chunkBytes,
      to: Math.min((first + count) * chunkBytes, this.#size),
    }))
    const bytes = ranges.reduce((sum, { from, to }) => sum + to - from, 0)
    const timeoutMs = timeoutFor(context, bytes, options.source)
    const pack = packRanges(
      treeOn(options, context.from),
      path,
      { ranges, gently: options.source !== 'still', user: ownerOn(context, options, context.from) },
      timeoutMs,
    )
    const write = (peer: Host) =>
      script(
        `. as-user.sh
enter_for "$1" "$2"
shift 2
path=$1
while shift && [ $# -gt 0 ]; do
  as_user dd "of=$path" bs=1M iflag=count_bytes,fullblock oflag=seek_bytes,nofollow conv=notrunc "seek=\${1%+*}" "count=\${1#*+}" status=none
done`,
        ownerOn(context, options, peer),
        treeOn(options, peer).root,
        path,
        ...ranges.map(({ from, to }) => `${from}+${to - from}`),
      )
    const to = context.to.map((peer) => ({ peer, change: { toCopy: [path], toRemove: [] } }))
    for (const stream of streamsOf(
      { paths: [path], to, bytes },
      (await options.ways?.open(bytes)) ?? new Map(),
    )) {
      const own = { ...options, leaving: to.length, onBytes: () => undefined }
      const { lost } = await move(context, own, stream, pack, ({ peer }) =>
        changes(`write parts of ${path}`, write(peer), { timeoutMs }),
      )
      for (const { peer, why } of lost) options.ways?.lose(peer, why)
    }
    await onEach(context.to, (peer) => this.#read(options, peer, chunks, this.#sumsOn(peer)))
    return bytes * to.length
  }
}
