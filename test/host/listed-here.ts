import { expect } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { readFiles } from '../../src/host/files/read-files.ts'
import type { Tree } from '../../src/host/files/tree.ts'
import { type Listing, listFiles } from '../../src/host/listing/list-files.ts'
import {
  type Listed,
  type Manifest,
  readListed,
  readManifest,
  unread,
} from '../../src/host/listing/manifest.ts'
import { locally } from './locally.ts'

/** Puts the tools of a directory before the machine's own; '' for none. */
export const withTools = (command: Command, bin: string): Command =>
  bin === '' ? command : { ...command, argv: ['env', `PATH=${bin}:${process.env['PATH']}`, ...command.argv] }

function told(command: Command, bin: string): string {
  const ended = locally(withTools(command, bin))
  expect(ended.code, ended.stderr).toBe(0)
  return ended.stdout
}

/** A tree of this machine, listed like on a host. */
export const listedHere = (tree: Tree, listing: Listing = {}, bin = ''): Listed =>
  readListed(told(listFiles(tree, listing), bin))

/** The same with the digest of every file. Unknown files are read, and noted if there are marks. */
export function contentHere(tree: Tree, listing: Listing = {}, bin = ''): Manifest {
  const { manifest } = listedHere(tree, listing, bin)
  const paths = [...manifest].filter(([, { digest }]) => digest === unread).map(([path]) => path)
  if (paths.length === 0) return manifest
  const read = readManifest(told(readFiles(tree, paths, listing), bin))
  return new Map([...manifest, ...read])
}
