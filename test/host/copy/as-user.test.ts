// A copy with real files and two real users: root, and the node's. The links come after evha has listed the store.
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { describe, expect, test } from 'vitest'
import { type Command, changes, sh } from '../../../src/base/command.ts'
import { putBestInPlace } from '../../../src/cluster/single/best-store.ts'
import { installFromSeed } from '../../../src/evm/warm-up/commands.ts'
import { cloneStoreArgv } from '../../../src/host/copy/within-home.ts'
import { storeTree, type Tree } from '../../../src/host/files/tree.ts'
import { snapshotTree, takeSnapshot } from '../../../src/host/listing/snapshot.ts'
import { packRanges, unpackRanges } from '../../../src/host/transfer/large-files.ts'
import { dropFromStore, packStore, unpackStore } from '../../../src/host/transfer/store.ts'
import { render } from '../../../src/remote/render.ts'
import { contentHere } from '../listed-here.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

const [user, uid] = ['nobody', 65_534]
const secret = 'only root may read this'
const table = 'data/testapp/000001.sst'

function write(path: string, text: string, mode = 0o600): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text, { mode })
}

/** A home of the user, below a directory that it cannot list, and beside files of root with the names of the store's. */
function host() {
  const dir = scratch()
  const spec = nodeIn(dir)
  chmodSync(dir, 0o711)
  for (const path of [table, 'data/testapp/MANIFEST']) {
    write(`${spec.home}/${path}`, `the node's ${path}`)
    write(`${dir}/roots/${path}`, secret)
  }
  execFileSync('chown', ['-R', user, spec.home])
  const roots = () =>
    execFileSync('find', [`${dir}/roots`, '-printf', '%p %u %m %s %T@\n'], { encoding: 'utf8' })
  const before = roots()
  return {
    dir,
    spec,
    tree: storeTree(spec),
    /** The user swaps a path of its home for a link to root's. */
    plant: (path: string, target = path) =>
      execFileSync(
        'sh',
        ['-c', 'mv "$0" "$0.was"; ln -s "$1" "$0"', `${spec.home}/${path}`, `${dir}/roots/${target}`],
        { uid, gid: uid },
      ),
    expectRootsUnchanged: () => expect(roots()).toBe(before),
  }
}

function piped(command: Command, input: Command['stdin'] = command.stdin) {
  return spawnSync('dash', ['-c', render(command)], { input: input as string | Buffer | undefined })
}

const pack = (tree: Tree, paths: readonly string[], as = user) =>
  piped(packStore(tree, paths, { user: as, still: true }, 9_000))
const unpack = (tree: Tree, stream: Buffer, owner = user) =>
  piped(unpackStore(tree, { owner, timeoutMs: 9_000 }), stream)
const digestsOf = (tree: Tree) => [...contentHere(tree)].map(([path, { digest }]) => [path, digest])

/** The command with a program that first runs `before` once: the link comes while the command is at work. */
function racing(command: Command, dir: string, program: string, before: string): Command {
  const once = `if /bin/mkdir "${dir}/bin/ran" 2>/dev/null; then ${before}; fi`
  write(`${dir}/bin/${program}`, `#!/bin/sh\n${once}\nexec /usr/bin/${program} "$@"\n`, 0o755)
  chmodSync(`${dir}/bin`, 0o777)
  return { ...command, argv: ['env', `PATH=${dir}/bin:/usr/bin:/bin`, ...command.argv] }
}

const swapped = (path: string, target: string) =>
  `/bin/mv "${path}" "${path}.was"; /bin/ln -s "${target}" "${path}"; /bin/chown -h ${user} "${path}"`

describe.skipIf(process.getuid?.() !== 0)("a copy with the rights of the node's user", () => {
  test.each([table, 'data/testapp', 'data'])(
    'a link in the place of %s on the source leaks nothing',
    (path) => {
      const { tree, plant } = host()
      plant(path)
      const ranges = { ranges: [{ from: 0, to: secret.length }], gently: false, user }
      for (const read of [pack(tree, [table]), piped(packRanges(tree, table, ranges, 9_000))]) {
        expect(String(read.stdout)).not.toContain(secret)
        expect(String(read.stderr)).toContain('leads to a file of another user')
        expect(read.status).toBe(1)
      }
    },
  )

  test("a second name of root's file leaks nothing, where the kernel lets the user make one", () => {
    const { dir, spec, tree } = host()
    execFileSync('ln', ['-f', `${dir}/roots/${table}`, `${spec.home}/${table}`])
    const read = pack(tree, [table])
    expect([read.status, String(read.stdout).includes(secret)]).toEqual([1, false])
    unpack(tree, pack(host().tree, [table]).stdout)
    expect([statSync(`${dir}/roots/${table}`).uid, readFileSync(`${dir}/roots/${table}`, 'utf8')]).toEqual([
      0,
      secret,
    ])
  })

  const stream = () => pack(host().tree, [table]).stdout
  const ranges = { ranges: [{ from: 0, to: 4 }], to: 4, owner: user }
  const writes: Record<string, (tree: Tree) => Command> = {
    tar: (tree) => ({ ...unpackStore(tree, { owner: user, timeoutMs: 9_000 }), stdin: stream() }),
    rm: (tree) => dropFromStore(tree, user, [table]),
    truncate: (tree) => ({ ...unpackRanges(tree, table, ranges, 9_000), stdin: 'four' }),
    dd: ({ root }) => changes('', sh('resize-copy.sh', { root, user, path: table, size: 1 })),
  }
  test.each(Object.entries(writes))(
    'a link that comes right before %s on the peer changes nothing',
    (program, command) => {
      const { dir, spec, tree, expectRootsUnchanged } = host()
      const link = swapped(`${spec.home}/data/testapp`, `${dir}/roots/data/testapp`)
      expect(locally(racing(command(tree), dir, program, link)).stderr).toContain('Permission denied')
      expectRootsUnchanged()
    },
  )

  test("a link that comes while the best store is put in place replaces no file of root's", () => {
    const { dir, spec, expectRootsUnchanged } = host()
    const place = `${spec.home}/evha-best-store`
    for (const name of ['whole', 'too-many', table]) write(`${place}/${name}`, name === table ? 'best' : '')
    const link = swapped(`${spec.home}/data/testapp`, `${dir}/roots/data/testapp`)
    expect(locally(racing(putBestInPlace(spec, user), dir, 'mv', link)).code).toBe(1)
    expectRootsUnchanged()
  })

  test("the best store that an earlier release has left as root's is put in place, past a directory of root's", () => {
    const { spec } = host()
    const place = `${spec.home}/evha-best-store`
    write(`${spec.home}/data/notes/one`, '')
    for (const [name, text] of Object.entries({ whole: '', 'too-many': 'data/notes/one\n', [table]: 'best' }))
      write(`${place}/${name}`, text)
    expect(locally(putBestInPlace(spec, user))).toMatchObject({ code: 0, stderr: '' })
    expect(readFileSync(`${spec.home}/${table}`, 'utf8')).toBe('best')
    expect([readdirSync(spec.home), readdirSync(`${spec.home}/data/notes`)]).toEqual([['data'], []])
  })

  type Spec = ReturnType<typeof nodeIn>
  const clone = ({ home }: Spec) =>
    changes('', cloneStoreArgv({ home, user, from: `${home}/data`, to: `${home}/evha-trial/data` }))
  const copiesInHome: Record<string, (spec: Spec) => Command> = {
    'evha-snapshot': (spec) => takeSnapshot(spec, user),
    'evha-trial': clone,
    'warm-up': (spec) => {
      mkdirSync(`${spec.home}/warm-up`)
      return installFromSeed(spec, user)
    },
  }
  test.each(Object.entries(copiesInHome))(
    "a link that comes during the copy to %s brings nothing of root's there",
    (place, command) => {
      const { dir, spec, expectRootsUnchanged } = host()
      const link = swapped(`${spec.home}/data/testapp/MANIFEST`, `${dir}/roots/${table}`)
      locally(racing(command(spec), dir, 'cp', link))
      expect(readdirSync(`${dir}/bin`)).toContain('ran')
      expect(spawnSync('grep', ['-r', '-l', secret, `${spec.home}/${place}`]).status).toBe(1)
      expectRootsUnchanged()
    },
  )

  test("a store with files of root's arrives whole: on a peer, in a snapshot and in a clone", () => {
    const [from, to] = [host(), host()]
    write(`${from.spec.home}/data/a|b&c`, 'closed', 0o400)
    write(`${from.spec.home}/data/testapp/000002.sst`, 'open', 0o644)
    write(`${from.spec.home}/data/backup/old`, 'in a closed directory')
    chmodSync(`${from.spec.home}/data/backup`, 0o700)
    write(`${to.spec.home}/data/backup/old`, 'an earlier pass as root')
    const wanted = digestsOf(from.tree)
    const paths = [...contentHere(from.tree).keys()]
    for (const pass of [1, 2]) {
      const read = pack(from.tree, paths)
      expect([pass, read.status, unpack(to.tree, read.stdout).status]).toEqual([pass, 0, 0])
      expect(locally(takeSnapshot(from.spec, user))).toMatchObject({ code: 0 })
    }
    expect(locally(clone(from.spec))).toMatchObject({ code: 0 })
    const copies = [to.tree, snapshotTree(from.spec), { ...from.tree, root: `${from.spec.home}/evha-trial` }]
    for (const tree of copies) {
      expect(digestsOf(tree)).toEqual(wanted)
      expect(String(execFileSync('find', [`${tree.root}/data`, '!', '-user', user]))).toBe('')
    }
    expect(statSync(`${from.spec.home}/data/backup/old`).uid).toBe(0)
  })

  test("a client's data is copied with a user id that the host does not know, in a volume that this user cannot reach", () => {
    const [from, to] = [scratch(), scratch()].map((dir): Tree => {
      mkdirSync(`${dir}/volume`)
      return { ...storeTree(nodeIn(dir)), root: `${dir}/volume`, dir: '.', lock: `${dir}/volume` }
    }) as [Tree, Tree]
    write(`${from.root}/db/mdbx.dat`, 'state')
    execFileSync('chown', ['-R', '4321', from.root])
    const read = pack(from, ['./db/mdbx.dat'], '4321')
    expect([String(read.stderr), unpack(to, read.stdout, '4322').status]).toEqual(['', 0])
    expect(statSync(`${to.root}/db/mdbx.dat`)).toMatchObject({ uid: 4322, size: 5 })
  })
})
