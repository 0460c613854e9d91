import { type Command, changes, sh } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** Holds what a host needs only until its node is set up for good or removed again. */
export const ownDir = (spec: NodeSpec) => `${spec.paths.evha}/bootstrap`

/** Has a mark for each thing that did not exist before evha came. */
const ledger = (spec: NodeSpec) => `${ownDir(spec)}/absent`

/** Every path that a bootstrap may make on a host and that no other step removes, the innermost first. */
function made(spec: NodeSpec): readonly string[] {
  const { configDir, signer, nodeKey, data } = homeFiles(spec.home)
  const passphrase = spec.passphraseFile === undefined ? [] : [spec.passphraseFile]
  return [signer, nodeKey, configDir, data, spec.raftDir, spec.home, spec.binary, ...passphrase]
}

/** The directories above them, the innermost first. Others may use them, so they are removed only when empty. */
function above(spec: NodeSpec): readonly string[] {
  const dirs = made(spec).flatMap((path) => {
    const names = path.split('/').slice(1, -1)
    return names.map((_, depth) => `/${names.slice(0, depth + 1).join('/')}`)
  })
  const others = new Set(dirs.filter((dir) => !made(spec).includes(dir)))
  return [...others].sort((one, other) => other.length - one.length)
}

const numbered = (spec: NodeSpec) => [...made(spec), ...above(spec)].map((path, n) => [String(n), path])

/** Notes once what does not exist yet; whatever appears there later is evha's. */
export const noteAbsent = (spec: NodeSpec, user: string): Command =>
  changes(
    'note the missing files',
    sh('note-absent.sh', { ledger: ledger(spec), user }, ...numbered(spec).flat()),
  )

/** Removes what did not exist before: the node's own files whole, the directories above them only when empty. */
export const removeMade = (spec: NodeSpec, user: string): Command =>
  changes(
    'remove everything that was made for the new chain',
    sh('remove-made.sh', { ledger: ledger(spec), user, own: made(spec).length }, ...numbered(spec).flat()),
    { timeoutMs: 120_000 },
  )
