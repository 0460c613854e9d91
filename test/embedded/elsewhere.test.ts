// @module-tag safety
// @module-tag shard-7
// Commands from another terminal: the drive is in this process, and the other terminal is the built evha.

import { expect, test } from 'vitest'
import { clearControl, readControl, writeControl } from '../../src/journal/control.ts'
import { findRun } from '../../src/journal/runs.ts'
import type { DriveOptions } from '../../src/run/api.ts'
import { resumeRun, startRun } from '../../src/run/drive/drive.ts'
import type { GateQuestion } from '../../src/run/drive/observer.ts'
import { silentObserver } from '../../src/run/drive/observer.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import type { MigrationSteps } from '../../src/steps/migrate/facts.ts'
import { steps as realSteps } from '../../src/steps/migrate/steps.ts'
import { evha, type Lab, pause, withLab } from './lab.ts'

/** A drive whose gates stay open until the test closes them, like a prompt without an answer. */
function openGates(lab: Lab, confirms: DriveOptions['confirms'], onGate: (question: GateQuestion) => void) {
  const said: string[] = []
  const options: DriveOptions = {
    stateDir: lab.stateDir,
    confirms,
    approver: {
      ask: (question, signal) => {
        onGate(question)
        return new Promise((resolve) => {
          signal.addEventListener('abort', () => resolve('later'), { once: true })
        })
      },
    },
    observer: {
      ...silentObserver,
      entered: (state) => void said.push(state.path),
      progress: (text) => void said.push(text),
    },
    stopNow: new AbortController().signal,
    stopSoon: () => false,
  }
  return { options, said }
}

test('pause and abort from another terminal work at an open gate and in the middle of a step', () =>
  withLab(3, async (lab) => {
    let opened = () => {}
    const nextGate = () => new Promise<void>((resolve) => (opened = resolve))
    const none = new Map()
    const first = openGates(lab, none, () => opened())
    let gate = nextGate()
    const running = startRun(migration, lab.runbook, first.options)
    await gate
    const paused = await lab.evha('pause', '--json')
    expect(paused.code, paused.stderr).toBe(0)
    expect(JSON.parse(paused.stdout)).toMatchObject({ state: 'gate.cutover', later: false })
    expect(await running).toMatchObject({ exitCode: 130, outcome: 'interrupted' })
    expect(first.said).toContain('another terminal asked to stop here')
    const idle = await lab.evha('pause')
    expect(idle.code).toBe(2)
    expect(idle.stderr).toContain('no evha process works on the run')

    // At the commit gate the chain is down: a pause waits, and an abort restores the old sequencer.
    gate = nextGate()
    const second = openGates(lab, new Map([['cutover', lab.chain]]), () => opened())
    const resumed = resumeRun(undefined, second.options)
    await gate
    expect(JSON.parse((await lab.evha('pause', '--json')).stdout)).toMatchObject({
      state: 'gate.commit',
      later: true,
    })
    await pause(600)
    expect(second.said.at(-1)).not.toBe('another terminal asked to stop here')
    let seen = () => {}
    // The forecast is renewed every few seconds, so the first line may be that of the state.
    const forecast = new Promise<void>((resolve) => (seen = resolve))
    const watching = evha(['status', '--watch', '--state-dir', lab.stateDir], (_kill, stdout) =>
      stdout.on('data', (text: Buffer) => (text.includes('predicted at') ? seen() : undefined)),
    )
    await Promise.race([forecast, watching])
    const aborted = await lab.evha('abort', '--json')
    expect(aborted.code, aborted.stderr).toBe(5)
    expect(JSON.parse(aborted.stdout)).toMatchObject({ outcome: 'aborted', state: 'aborted' })
    expect(await resumed).toMatchObject({ exitCode: 5, outcome: 'aborted' })
    const watched = await watching
    expect(watched.code, watched.stderr).toBe(0)
    expect(watched.stdout).toMatch(/^[\d:]{8} gate\.commit: window: .* predicted at /m)
    expect(watched.stdout).toMatch(/\n[\d:]{8} abort\.\w+: /)
    expect(watched.stdout).toContain('the run was aborted.')
    expect((await lab.on('node-1', 'systemctl is-active ev-node.service')).stdout).toBe('active\n')
    expect(readControl(findRun(lab.stateDir).dir)).toBeUndefined()

    // A step that never ends, like a long seeding; an abort must not wait for it.
    let seeding = () => {}
    const begun = new Promise<void>((resolve) => (seeding = resolve))
    const endless = {
      ...realSteps,
      seedData: {
        ...realSteps.seedData,
        apply: async (context) => {
          seeding()
          await context.sleep(3_600_000)
          return undefined
        },
      },
    } satisfies MigrationSteps
    const third = openGates(lab, none, () => undefined)
    const slow = startRun(migration, lab.runbook, third.options, endless)
    await begun
    const back = await lab.evha('abort', '--json')
    expect(back.code, back.stderr).toBe(5)
    expect(await slow).toMatchObject({ exitCode: 5, outcome: 'aborted' })
    expect(lab.signedTwice()).toEqual([])
  }))

test('an abort that comes too late stops nothing: the run continues to its end, and the other terminal says so', () =>
  withLab(3, async (lab) => {
    const { options, said } = openGates(
      lab,
      new Map([
        ['cutover', lab.chain],
        ['commit', lab.chain],
      ]),
      () => undefined,
    )
    let begun = () => {}
    const starting = new Promise<void>((resolve) => (begun = resolve))
    let goOn = () => {}
    const held = new Promise<void>((resolve) => (goOn = resolve))
    const slowStart = {
      ...realSteps,
      startQuorum: {
        ...realSteps.startQuorum,
        apply: async (context) => {
          begun()
          await held
          return realSteps.startQuorum.apply(context)
        },
      },
    } satisfies MigrationSteps
    const running = startRun(migration, lab.runbook, options, slowStart)
    await starting
    const { dir } = findRun(lab.stateDir)
    const late = await lab.evha('abort', '--json')
    expect(late.code, late.stderr).toBe(2)
    expect(late.stderr).toContain('the run is past the point of no return')
    // An abort that crossed the decision: its file is there when the decision has been made.
    writeControl(dir, 'abort')
    goOn()
    await expect.poll(() => said.includes('gate.finish'), { timeout: 120_000 }).toBe(true)
    expect(said).toContain(
      'another terminal asked to abort, but the run is past the point of no return and continues',
    )
    expect(await lab.evha('pause')).toMatchObject({ code: 0 })
    expect(await running).toMatchObject({ outcome: 'migrated', exitCode: 130 })
    clearControl(dir)
    expect(lab.signedTwice()).toEqual([])
  }))
