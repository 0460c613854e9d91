// The built evha on a single sequencer of the embedded lab.

import { expect, test } from 'vitest'
import { clientUnit } from '../../embedded/client-at-rest.ts'
import { withLab } from '../../embedded/lab.ts'
import { makesBlocks } from '../../site/blocks.ts'
import { check, expectExit, expectReport } from '../../site/operator.ts'
import { onAll } from '../../site/site.ts'

test("a single sequencer's clients get the flags by the printed command, and their old unit after a wrong flag", () =>
  withLab(
    3,
    async (lab) => {
      const units = () => onAll(lab, `cat etc/systemd/system/${clientUnit}`)
      const cure = async () =>
        (await check(lab)).findings.find(({ id }) => id === 'client-cannot-go-back')?.cure
      const before = await units()
      const { said } = await expectExit(lab, 5, 'restart RUNBOOK --client-flag no-such-flag', 'restart')
      expect(said).toMatch(/node-1: with the new files its execution client says: .*no-such-flag/)
      expect(await units()).toEqual(before)

      const [, printed = ''] = /evha (restart .*)$/.exec((await cure()) ?? '') ?? []
      const words = printed.replace(/ --state-dir \S+/, '')
      expect(await expectReport(lab, 0, words, 'restart')).toMatchObject({ hashContinuity: true })
      await makesBlocks(lab, 'node-1')
      expect(await cure()).toBeUndefined()
    },
    '--evm',
  ))
