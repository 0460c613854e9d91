// An application's own database has files of any name, and may write them through a memory map.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { settledIn } from '../../../src/host/copy/store-digests.ts'
import { readFiles } from '../../../src/host/files/read-files.ts'
import { storeTree } from '../../../src/host/files/tree.ts'
import { listFiles } from '../../../src/host/listing/list-files.ts'
import { readListed, unreadIn } from '../../../src/host/listing/manifest.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

test('a file of any name that has rested is read beside the chain, but none that the node maps', () => {
  const entry = { size: 1, dataBytes: 1, digest: 'unread', touched: '100' }
  const names = ['data/app/1.ldb', 'data/app/CURRENT', 'data/db/1.mem', 'data/db/1.vlog', 'data/db/DISCARD']
  const manifest = new Map(names.map((name) => [name, entry]))
  expect(names.filter(settledIn({ id: '', seconds: 200, manifest }))).toEqual(names.slice(0, 2))
  expect(names.filter(settledIn({ id: '', seconds: 105, manifest }))).toEqual([])
})

/** Writes one byte through a map for each line of its input, and answers. */
const writer = `import mmap, sys
file = open(sys.argv[1], 'r+b')
page = mmap.mmap(file.fileno(), 0)
for line in sys.stdin:
    page[0] = ord(line[0])
    print(flush=True)`

const inShell = (text: string) =>
  locally({ argv: ['sh', '-c', text], says: '', mutates: false, timeoutMs: 0 })

// tmpfs has no writeback, and no store lies there.
test.runIf(inShell('command -v python3 && [ "$(stat -f -c %T "${TMPDIR:-/tmp}")" != tmpfs ]').code === 0)(
  'a digest holds for a file that stays, and not after a write to a page that was dirty when it was read',
  async () => {
    const dir = scratch()
    const tree = storeTree(nodeIn(dir))
    const paths = ['data/mapped', 'data/resting', 'data/young']
    mkdirSync(`${tree.root}/data`, { recursive: true })
    for (const path of paths) writeFileSync(`${tree.root}/${path}`, 'content')
    const child = spawn('python3', ['-c', writer, `${tree.root}/data/mapped`])
    onTestFinished(() => void child.kill())
    const write = (byte: string) => Promise.all([once(child.stdout, 'data'), child.stdin.write(`${byte}\n`)])
    await write('a')
    await sleep(3_100)
    const marks = { file: `${dir}/marks`, scope: 'one' }
    const read = readFiles(tree, paths, { marks, running: true, gently: true })
    // Changed after the script's own start, however slow this machine is.
    const young = `date() { command date "$@"; touch '${tree.root}/data/young'; }\n${read.argv[2]}`
    expect(locally({ ...read, argv: ['sh', '-c', young, ...read.argv.slice(3)] })).toMatchObject({ code: 0 })
    await write('b')
    const { manifest } = readListed(locally(listFiles(tree, { marks, running: true })).stdout)
    expect(unreadIn(manifest)).toEqual(['data/mapped', 'data/young'])
  },
)
