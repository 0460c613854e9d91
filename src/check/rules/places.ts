// Whether a member can write where it must. A node that runs may need no new file for hours, and its next start needs several.
import { sizeInWords } from '../../base/byte-words.ts'
import { dayMs, duration } from '../../base/time-words.ts'
import { type Place, type TriedPlace, type WriteError, writeErrors } from '../../host/places/places.ts'
import { roomBytes } from '../../host/resources.ts'
import { blocks, type Finding, warns } from '../../step-kit/finding.ts'
import { growthOf } from '../disk-growth.ts'
import { ifKnown, known } from '../measured.ts'
import { roomFindings } from '../preflight/resource-findings.ts'
import { cannotStartAgain } from './outcomes.ts'
import { ofEachNode } from './rule.ts'

const writers: Readonly<Record<Place['writer'], string>> = {
  node: 'its node',
  data: 'its node',
  guard: 'its guard',
  client: 'its execution client',
}

/** As many as the trial makes files. */
const inodesMin = 16

const tried = (dir: string, error: WriteError) => `a trial write in ${dir} fails: ${writeErrors[error]}`

export const placesCanBeWritten = ofEachNode(
  'whether it can write',
  'canBlock',
  ({ spec, places, settings }, { is }, _snapshot, roster) => {
    const all = known(places)
    const resources = ifKnown(settings)?.resources
    const said = resources === undefined ? [] : roomFindings(spec, resources).map(({ id }) => id)
    // The places of one disk have one fault.
    const faults = all
      .flatMap((place) => {
        const finding = faultOf(spec.name, place)
        return finding === null ? [] : [{ finding, disk: place.disk?.device ?? place.dir }]
      })
      .filter(({ disk }, k, others) => others.findIndex((one) => one.disk === disk) === k)
      .flatMap(({ finding }) => (said.includes(finding.id) ? [] : [finding]))
    // A repair gives the node its directories. A member that is out has a finding with that cure.
    const closed = all.find(({ writer, result }) => writer === 'node' && result === 'EACCES')
    if (closed === undefined || is !== 'in' || (ifKnown(settings)?.missingFiles.length ?? 0) > 0)
      return faults
    const finding = cannotStartAgain(spec.name, `the right to write in ${closed.dir}`, roster)
    return [
      ...faults,
      { ...finding, evidence: `as the user of ${spec.unit}, ${tried(closed.dir, 'EACCES')}` },
    ]
  },
)

function faultOf(name: string, { writer, dir, result, disk }: TriedPlace): Finding | null {
  const why = `${writers[writer]} writes there; without that the member stops, or cannot start again`
  const fault = (id: Finding['id'], what: string, cure: string, seen: string) =>
    blocks(id, name, {
      what,
      why,
      cure: `on ${name}: ${cure}`,
      evidence: result === 'ok' || result === 'untried' ? seen : tried(dir, result),
    })
  const closed = (cause: string, cure: string) =>
    fault('read-only', `${dir} cannot be written: ${cause}`, cure, '')
  const mount = `"$(findmnt -n -o TARGET -T ${dir})"`
  if (result === 'EROFS')
    return closed(
      'its file system is read-only',
      `look for a disk error in dmesg, and run fsck if there is one; mount -o remount,rw ${mount}`,
    )
  if (result === 'EIO')
    return closed('its disk fails', 'read the error in dmesg; run fsck, or replace the disk')
  if (result === 'EPERM')
    return closed('the kernel forbids it', `lsattr -d ${dir}; if that shows an i: chattr -i ${dir}`)
  if (result === 'EDQUOT')
    return fault('disk-full', `the disk quota for ${dir} is used up`, 'raise it; repquota -a shows it', '')
  const inodes = disk?.freeInodes ?? inodesMin
  if (result !== 'ok' && inodes < inodesMin)
    return fault(
      'disk-full',
      `${inodes === 0 ? 'no inode is' : `only ${inodes} inodes are`} free at ${dir}`,
      `make room for more files, or enlarge the disk; this shows where most files are: du --inodes -x ${mount} | sort -n | tail`,
      `df -i ${dir}`,
    )
  // A guard's notes are small, and so may be the tmpfs that has them.
  const isTight = writer !== 'guard' && disk !== null && disk.freeBytes < roomBytes
  if (!isTight && result !== 'ENOSPC') return null
  return fault(
    'disk-full',
    isTight ? `only ${sizeInWords(disk.freeBytes)} are free at ${dir}` : `no space is left at ${dir}`,
    `make room: at least ${sizeInWords(roomBytes)}; df -h ${dir}`,
    `df -P ${dir}`,
  )
}

/** evha warns this many days before a disk is full. */
const roomDaysMin = 30

export const disksLast = ofEachNode(
  'how fast its disks fill',
  'onlyWarns',
  ({ spec, places }, _seat, { atMs, diskUse }) =>
    growthOf(spec, known(places), atMs, diskUse).flatMap(({ dir, freeBytes, grownBytes, overMs }) => {
      const leftMs = (freeBytes / grownBytes) * overMs
      if (grownBytes <= 0 || leftMs >= roomDaysMin * dayMs) return []
      return warns('disk-fills', spec.name, {
        what: `the disk of ${dir} will be full about ${new Date(atMs + leftMs).toISOString().slice(0, 10)}`,
        why: 'a node that cannot write stops; if that happens to a majority, the chain stops',
        cure: 'give the disk more room',
        evidence: `${sizeInWords(freeBytes)} are free, and it has filled by ${sizeInWords(grownBytes)} since a check ${duration(overMs)} ago`,
      })
    }),
)
