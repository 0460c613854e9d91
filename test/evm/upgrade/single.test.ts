// The built evha on a single sequencer of the embedded lab.

import { writeFileSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { backFlag } from '../../../src/host/client/process.ts'
import { clientUnit } from '../../embedded/client-at-rest.ts'
import { withLab } from '../../embedded/lab.ts'
import { makesBlocks } from '../../site/blocks.ts'
import { check, expectExit, expectReport } from '../../site/operator.ts'
import { onAll, runOnHost } from '../../site/site.ts'

test("a single sequencer's clients get the flags by the printed command, and their old unit after a wrong flag", () => {
  vi.stubEnv('EVHA_STANDIN_RELEASE', 'v1.2.3')
  onTestFinished(() => void vi.unstubAllEnvs())
  return withLab(
    3,
    async (lab) => {
      const units = () => onAll(lab, `cat etc/systemd/system/${clientUnit}`)
      const cure = async () =>
        (await check(lab)).blockers.find(({ id }) => id === 'client-cannot-go-back')?.cure
      await onAll(lab, `sed -i 's/ ${backFlag}//' etc/systemd/system/${clientUnit}`)
      for (const host of lab.names)
        await runOnHost(lab, host, `systemctl daemon-reload; systemctl restart ${clientUnit}`)
      const before = await units()
      const { said } = await expectExit(lab, 5, 'restart RUNBOOK --client-flag no-such-flag', 'restart')
      expect(said).toMatch(/node-1: with the new files its execution client says: .*no-such-flag/)
      expect(await units()).toEqual(before)

      const [, printed = ''] = /evha (restart .*)$/.exec((await cure()) ?? '') ?? []
      const words = printed.replace(/ --state-dir \S+/, '')
      expect(await expectReport(lab, 0, words, 'restart')).toMatchObject({ hashContinuity: true })
      await makesBlocks(lab, 'node-1')
      expect(await cure()).toBeUndefined()

      const newer = `${lab.stateDir}/ev-reth`
      writeFileSync(newer, '#!/bin/sh\necho Reth Version: 2.8.0\n')
      const refused = await expectExit(lab, 3, `restart RUNBOOK --client-binary ${newer}`, 'restart')
      expect(refused.said).toMatch(/its node would be too old .* Upgrade the node before the client/)
    },
    '--evm',
  )
})
