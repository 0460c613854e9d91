import { expect } from 'vitest'
import type { CheckReport } from '../../src/run/api.ts'
import { isGeth } from '../go-ethereum/as-ev-reth.ts'

/** The output of `evha check --json` has no warning about the peers of the execution clients. go-ethereum gets none. */
export function expectMesh(checked: string): void {
  const { findings } = JSON.parse(checked) as CheckReport
  const flaws = findings.filter(
    ({ level, evidence }) => level !== 'notes' && evidence.includes('admin_peers'),
  )
  if (!isGeth) expect(flaws).toEqual([])
}
