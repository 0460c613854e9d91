// A host for the dead-man's script, with a systemctl that only notes its calls.

import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { type Command, changes, script } from '../../../src/base/command.ts'
import { quoteAll } from '../../../src/base/quote.ts'
import { armDeadMan } from '../../../src/host/dead-man/commands.ts'
import { deadManFiles } from '../../../src/host/dead-man/place.ts'
import { changeDecision, readyDecision } from '../../../src/host/fence/decision.ts'
import { keyAsidePath, setKeyAside } from '../../../src/host/fence/key-aside.ts'
import { writeStamp } from '../../../src/host/files/stamp.ts'
import { lockDir } from '../../../src/host/files/tree.ts'
import { copyDirs, copyPath, keepStartFiles } from '../../../src/host/start-files/start-files.ts'
import {
  configPath,
  permitDropInPath,
  signerPath,
  staged,
  unitPath,
} from '../../../src/host/systemd/unit-files.ts'
import { holdStoreLockArgv, storeIsFree } from '../../../src/host/transfer/store.ts'
import { killCommand, startCommand } from '../../../src/remote/detached.ts'
import { render } from '../../../src/remote/render.ts'
import type { NodeSpec } from '../../../src/runbook/node-spec.ts'
import type { RemoteOps } from '../../../src/step-kit/remote-ops.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { watchScript } from '../../../src/steps/migrate/cutover/dead-man.ts'
import { storeLockDir } from '../../../src/steps/migrate/cutover/store-lock.ts'
import { rollbackSwitchScript } from '../../../src/steps/migrate/rollback/dead-man-switch.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

export const key = { run: 'demo-20260101T000000-aaaa', attempt: 1, epoch: 1 }
/** The stamp of the Raft directories from the trial start. */
const stamp = 'the-stamp'
export const shells = ['dash', 'bash'] as const

const digestOf = (path: string) => createHash('sha256').update(readFileSync(path)).digest('hex')

/** A host with the test's own systemctl and boot id. */
export class Ground {
  readonly dir = scratch()
  readonly spec: NodeSpec = nodeIn(this.dir)
  readonly host = { spec: this.spec, remote: undefined as unknown } as Host
  readonly #bin = join(this.dir, 'fake')

  readonly #config = configPath(this.spec)
  readonly #unit = unitPath(this.spec)
  /** The operator's own drop-in. */
  readonly #own = `${unitPath(this.spec)}.d/10-own.conf`

  constructor() {
    mkdirSync(this.#bin)
    this.#lay(this.#config, 'aggregator: true\n')
    this.#lay(this.#unit, '[Service]\n')
    this.#lay(this.#own, '[Service]\n# own\n')
    this.#lay(permitDropInPath(this.spec), '# single\n')
    const from = staged(this.spec)
    this.#lay(from.config, 'raft: true\n')
    this.#lay(from.unit, '[Service]\n# of a member\n')
    this.#lay(from.dropIn, '# raft\n')
    expect(this.run(writeStamp(this.spec, stamp)).code).toBe(0)
    writeFileSync(signerPath(this.spec), 'the key\n')
    this.program('systemctl', `echo "$@" >> ${this.dir}/asked\n[ ! -e ${this.dir}/fails ]`)
    this.program('systemd-id128', `cat ${this.dir}/boot`)
    this.boots('1111')
  }

  #lay(path: string, text: string): void {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
  }

  /** What a start would run here: the old sequencer, a member, or a mixture. */
  get laid(): Readonly<Record<'config' | 'unit' | 'dropIn' | 'own', string | null>> {
    const read = (path: string) => (existsSync(path) ? readFileSync(path, 'utf8').trim() : null)
    return {
      config: read(this.#config),
      unit: read(this.#unit),
      dropIn: read(permitDropInPath(this.spec)),
      own: read(this.#own),
    }
  }

  /** As the gate leaves the host: the config and the operator's drop-in have passed their trial. */
  keepsTriedFiles(): void {
    const stat = (format: string, path: string) =>
      this.run(
        changes('test', script(`. start-files.sh\nTZ=UTC stat -c "${format}" "$1"`, path)),
      ).stdout.trim()
    const files = [this.#config, this.#own].map((path) => {
      const now = `${stat('%a %u:%g', path)} ${digestOf(path)}`
      return { path, copies: copyDirs(this.spec).dir, now, next: now, stamp: stat('$stampFormat', path) }
    })
    const copies = files.flatMap((file) => [file.path, file.stamp, copyPath(file, 'now')])
    expect(
      this.run(keepStartFiles(key, this.spec, { gate: 'cutover', works: ['now'], files, copies })).code,
    ).toBe(0)
  }

  changesConfig(text: string): void {
    writeFileSync(this.#config, text)
  }

  boots(id: string): void {
    writeFileSync(join(this.dir, 'boot'), `${id}\n`)
  }

  get asked(): string[] {
    const path = join(this.dir, 'asked')
    return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : []
  }

  systemctlFails(fails: boolean): void {
    if (fails) writeFileSync(join(this.dir, 'fails'), '')
    else rmSync(join(this.dir, 'fails'))
  }

  run(command: Command) {
    const text = `PATH=${this.#bin}:$PATH\nexport PATH\n${render(command)}`
    const { stdin } = command
    return locally({ ...changes('test', ['sh', '-c', text]), ...(stdin === undefined ? {} : { stdin }) })
  }

  context(source: boolean): StepContext {
    const ops = { endOfDetached: killCommand, shellText: quoteAll } as Partial<RemoteOps>
    const check = {
      user: '',
      sourceConfigSha256: digestOf(this.#config),
      sourceUnitFile: this.#unit,
      sourceUnitSha256: digestOf(this.#unit),
      sourceDropIns: [this.#own],
    }
    return {
      ...key,
      ops,
      facts: { check, smoke: { stamp } },
      source: source ? this.host : null,
    } as unknown as StepContext
  }

  /** Armed like in the window, with the deadline this many seconds ahead. */
  arm(as: 'source' | 'peer', seconds: number): void {
    const watch = watchScript(this.context(as === 'source'), this.host, key)
    if (as === 'source') {
      expect(this.run(readyDecision(this.spec, 'returned', key)).code).toBe(0)
      expect(this.run(changeDecision(this.spec, ['absent'], 'open', key)).code).toBe(0)
      expect(this.run(setKeyAside(this.spec)).code).toBe(0)
    }
    const armed = this.run(armDeadMan(this.spec, key, seconds, watch))
    expect(armed.code, armed.stderr).toBe(0)
    rmSync(join(this.dir, 'asked'))
  }

  /** Armed like in a rollback, which leaves the decision as it is. The deadline has passed. */
  keep(as: 'source' | 'peer'): void {
    const armed = this.run(
      armDeadMan(this.spec, key, 0, rollbackSwitchScript(this.context(as === 'source'), this.host, key)),
    )
    expect(armed.code, armed.stderr).toBe(0)
    rmSync(join(this.dir, 'asked'))
  }

  /** Runs the unit's command to its end or until it is killed. */
  watch(
    shell: (typeof shells)[number] = 'dash',
    before = '',
    limitMs = 120_000,
  ): Promise<{ code: number | null; said: string }> {
    const text = `PATH=${this.#bin}:$PATH\n${before}\nexec ${shell} ${deadManFiles(this.spec).watch}`
    const child = spawn('sh', ['-c', text], { stdio: ['ignore', 'pipe', 'inherit'], detached: true })
    const kill = () => process.kill(-(child.pid ?? 0), 'SIGKILL')
    const timer = setTimeout(kill, limitMs)
    let said = ''
    child.stdout.setEncoding('utf8').on('data', (part: string) => (said += part))
    return new Promise((resolve) =>
      child.on('close', (code) => {
        clearTimeout(timer)
        resolve({ code, said })
      }),
    )
  }

  /** The present place of the key. */
  get key(): string {
    const places = { inPlace: signerPath(this.spec), aside: keyAsidePath(this.spec) }
    return Object.entries(places)
      .flatMap(([name, path]) => (existsSync(path) ? [name] : []))
      .join()
  }

  file(
    name: 'decision' | 'permits/single' | 'permits/raft' | 'dead-man/armed' | 'dead-man/went-on',
  ): string | null {
    const path = `${this.spec.paths.evha}/${name}`
    return existsSync(path) ? readFileSync(path, 'utf8') : null
  }

  /** The holder of the store lock, as the step that stops the source starts it. Resolves when it has locked the store. */
  async lockStore(): Promise<void> {
    mkdirSync(lockDir(this.spec), { recursive: true })
    const context = { ...this.context(true), source: this.host }
    const started = this.run(
      startCommand({ dir: storeLockDir(context), argv: holdStoreLockArgv(this.spec), says: 'guard' }),
    )
    expect(started.stdout).toMatch(/^running /)
    onTestFinished(() => void this.run(killCommand(storeLockDir(context))))
    // Reads the lock table, because a test of the lock itself would hold it for a moment and keep the guard out.
    const held = `:${statSync(lockDir(this.spec)).ino} `
    await expect.poll(() => readFileSync('/proc/locks', 'utf8')).toContain(held)
    expect(this.run(storeIsFree(this.spec)).code).toBe(1)
  }

  program(name: string, body: string): void {
    writeFileSync(join(this.#bin, name), `#!/bin/sh\n${body}\n`)
    chmodSync(join(this.#bin, name), 0o755)
  }
}
