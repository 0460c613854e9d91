import { sizeInWords } from '../../base/byte-words.ts'
import { homeFiles } from '../../evnode/home.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, notes, type RawFinding, whereIdle } from '../../step-kit/finding.ts'
import type { Survey } from './survey.ts'

/** Room for the blocks of the meantime, and for the database to merge its tables. */
const growthBytes = (dataBytes: number) => Math.max(dataBytes / 10, 64 * 1024 ** 2)

const isLeftBehind = (data: string, { leftBehind }: Survey) => leftBehind.includes(data)

/** Data in the place of the copy. */
export function dataThere({ name, home }: NodeSpec, survey: Survey): RawFinding[] {
  if (!survey.anyDataThere) return []
  const { data } = homeFiles(home)
  if (isLeftBehind(data, survey))
    return [
      notes('earlier-copy', name, {
        what: `an earlier migration left its copy of the data in ${data}`,
        why: 'evha uses it again: it copies only the files that differ, and compares all files before the cluster starts',
        cure: 'nothing',
        evidence: `evha installed this member, and nothing in ${data} has changed since the rollback`,
      }),
    ]
  return [
    whereIdle(
      `check that nobody needs it, then: mv ${data} ${data}.before`,
      blocks('data-exists', name, {
        what: `there is already data below ${data}`,
        why: 'evha overwrites only data that it copied itself',
        cure: 'name another home for this node in the runbook: node.home',
        evidence: `find -L ${data} -type f names a file`,
      }),
    ),
  ]
}

/**
 * Too little room for the copy. A copy that is used again already has its room, because a file that differs is removed
 * before the new one arrives.
 */
export function dataRoom(
  { name, home }: NodeSpec,
  survey: Survey,
  source: Survey,
  runbook: LoadedRunbook,
  isEvm: boolean,
): RawFinding[] {
  const growth = growthBytes(source.dataBytes)
  const taken = isLeftBehind(homeFiles(home).data, survey) ? Math.min(survey.dataBytes, source.dataBytes) : 0
  const needed = source.dataBytes * (isEvm ? 2 : 1) + growth - taken
  if (!(survey.freeBytes < needed)) return []
  const copy = sizeInWords(source.dataBytes)
  return [
    blocks('copy-no-room', name, {
      what: `${sizeInWords(survey.freeBytes)} are free below ${home}, but ${sizeInWords(needed)} are needed`,
      why: `the copy of the data takes ${copy}${isEvm ? `, the store of the full node that syncs the execution client ${copy}` : ''}, new blocks up to ${sizeInWords(growth)}`,
      cure: 'make room',
      evidence: `df ${home} there, du ${homeFiles(runbook.source.home).data} on ${runbook.source.name}`,
    }),
  ]
}
