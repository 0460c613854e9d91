// What has started a node's process, and may do so again.

import { posix } from 'node:path'
import { reads, sh } from '../../../base/command.ts'
import { quoteAll } from '../../../base/quote.ts'
import { userSystemctl } from '../../../host/systemd/systemd.ts'
import type { HostProcess } from './starters.ts'

export interface StartedBy {
  /** The system unit whose main process is the node; '' without one. */
  readonly ownUnit: string
  /** Another unit that has started it and may do so again; '' without one. */
  readonly oldUnit: string
  /** The user whose systemd has `oldUnit`; '' for a system unit. */
  readonly uid: string
  /** A program that stays above the node and may start it again, which no fence prevents; '' without one. */
  readonly supervisor: string
}

/** Executables that wait for one run of the node. A script's executable is its shell. */
const wrappers =
  /^((ba|da|a|z|k)?sh|busybox|cosmovisor|sudo|runuser|su|timeout|time|flock|make|go|tmux|screen(-[\d.]+)?)$/
const shells = /^((ba|da|a|z|k)?sh|fish)$/
/** Executables that start a command once. systemd's own restarts are a matter of the unit. */
const origins = /^(systemd|sshd(-session)?|login|crond?|atd|tmux|screen(-[\d.]+)?)$/
/** busybox is a shell and a supervisor in one executable. */
const busyboxSupervisors = /^runsv/
/** These start no process a second time. */
const startOnce = /^(sshd?|crond?|rc-local|user@\d+)\.service$/

function unitsOf(cgroup: string) {
  const [, uid = '', userUnit = ''] =
    /\/user@(\d+)\.service\/(?:\S*\/)?([^/\s]+\.service)(?:\s|$)/.exec(cgroup) ?? []
  const [, system = ''] = /\/system\.slice\/(?:\S*\/)?([^/\s]+\.service)(?:\s|$)/.exec(cgroup) ?? []
  return { uid, userUnit, system }
}

/** The system unit in whose control group a process runs; '' without one. */
export const systemUnitOf = ({ cgroup }: HostProcess): string => unitsOf(cgroup).system

export const listParents = (process: HostProcess) =>
  reads(
    `see what has started process ${process.pid}`,
    sh('list-parents.sh', { pid: process.pid, unit: systemUnitOf(process) }),
  )

interface Parent {
  readonly kind: string
  readonly pid: number
  readonly executable: string
  /** The kernel cuts it to 15 characters, and a script has its own, so it only serves a message. */
  readonly name: string
  /** A shell at which somebody types. */
  readonly isPrompt: boolean
}

function parentOf(line: string): Parent {
  const [kind = '', pid, operands, path = '', name = ''] = line.split('\t')
  const executable = posix.basename(path.replace(/ \(deleted\)$/, '')) || name
  return { kind, pid: Number(pid), executable, name, isPrompt: shells.test(executable) && operands === '0' }
}

const isWrapper = ({ executable, name }: Parent) =>
  wrappers.test(executable) && !busyboxSupervisors.test(name)
const isOrigin = ({ executable, isPrompt }: Parent) => isPrompt || origins.test(executable)

/** `printed` is the output of `listParents`. */
export function startedBy(process: HostProcess, printed: string): StartedBy {
  const { uid, userUnit, system } = unitsOf(process.cgroup)
  const all = printed.split('\n').filter(Boolean).map(parentOf)
  const main = all.find(({ kind }) => kind === 'main')
  if (main?.pid === process.pid) return { ownUnit: system, oldUnit: '', uid: '', supervisor: '' }
  const oldUnit = startOnce.test(system) ? '' : userUnit || system
  const above = all.find((one) => one.kind === 'parent' && (isOrigin(one) || !isWrapper(one)))
  const suspects = [
    ...(above === undefined || isOrigin(above) ? [] : [above]),
    ...(main === undefined || oldUnit === '' || isWrapper(main) ? [] : [main]),
  ]
  return { ownUnit: '', oldUnit, uid, supervisor: suspects[0]?.name ?? '' }
}

/** What the operator does on the host to end the process, so that its starter does not bring it back. */
export function endForGood(
  { pid, user }: HostProcess,
  { ownUnit, oldUnit, uid, supervisor }: StartedBy,
): string {
  if (/^pm2/i.test(supervisor)) return 'pm2 delete NAME && pm2 save, as the user of pm2'
  if (supervisor === 'supervisord')
    return "remove the node's [program:NAME] from supervisord's configuration, then: supervisorctl update"
  if (supervisor !== '')
    return `stop the node through ${supervisor}, and take it out of that program's configuration`
  const unit = ownUnit || oldUnit
  if (unit === '') return `kill -INT ${pid}`
  return quoteAll([...(uid === '' ? ['systemctl'] : userSystemctl(user, uid)), 'disable', '--now', unit])
}
