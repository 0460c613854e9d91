// The installed package on a pseudo-terminal. The test types like a person, sometimes wrong.

import { execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect } from 'vitest'
import { type LabInfo, labFiles } from '../../lab/layout.ts'
import { processesMarked } from '../../lab/marked-processes.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { recipe } from '../documented.ts'
import { slowDown } from '../embedded/chain.ts'
import type { Lab } from '../embedded/lab.ts'
import { evha, filesOf } from '../embedded/lab.ts'
import { installPacked, outputIn } from '../embedded/packed.ts'
import { stagingOn } from '../embedded/staging.ts'
import { withKeys } from '../fixes.ts'
import { scratch } from '../journal/scratch.ts'
import { type OnTerminal, onTerminal } from '../on-terminal.ts'
import { makesBlocks } from '../site/blocks.ts'
import { journey } from '../site/journey.ts'
import { expectExit, expectReport, type Line, toFinishGate, toTheEnd, wordsFor } from '../site/operator.ts'
import { onLab } from '../site/set-ups.ts'
import { invocationOn, runOnHost } from '../site/site.ts'

const [enter, ctrlC] = ['\r', '\u0003']

/** Lines after a text that are wider than the terminal, except commands to copy, which are never broken. */
const tooWide = (screen: string, from: string, columns: number) =>
  stripVTControlCharacters(screen.slice(screen.lastIndexOf(from)))
    .split(/[\r\n]+/)
    .slice(1)
    .filter(
      (line) =>
        line.length > columns && !/‣|^ {2}evha |--state-dir|journal and log|^ {2}directory/.test(line),
    )

/** The rows of 80 columns from the last line with this text to the end. */
const rowsFrom = (run: OnTerminal, text: string) =>
  stripVTControlCharacters(run.screen().slice(run.screen().lastIndexOf(text)))
    .split('\r\n')
    .reduce((rows, line) => rows + Math.ceil(line.length / 80), 0)

async function answers(run: OnTerminal, gate: string, keys: string): Promise<void> {
  await run.shows(gate)
  await run.shows('‣')
  // Earlier attempts add rows, and a long gate has pages.
  while (run.screen().lastIndexOf('Enter shows page') > run.screen().lastIndexOf('chain id')) {
    run.type(enter)
    await run.shows('✔')
    await run.shows('‣')
  }
  run.type(keys)
}

async function toCommitGate(lab: Lab, run: OnTerminal): Promise<void> {
  await answers(run, 'Ready to cut over', `${lab.chain}${enter}`)
  await run.shows('Point of no return')
  await run.shows('s left)')
}

const exits = async (run: OnTerminal, code: number) => expect(await run.ended(), run.screen()).toBe(code)

async function hasReturned(lab: Lab): Promise<void> {
  expect((await expectReport(lab, 0, 'report')).outcome).toBe('returned')
  await makesBlocks(lab, 'node-1')
}

journey('terminal', { setUps: { tarball: onLab(3), 'git-url': onLab(3) } }, (stage, setUp) => {
  let program = ''
  const guided = (lab: Lab, line: Line, ...gates: string[]) =>
    onTerminal([program, ...wordsFor(lab, line, ...gates), '--state-dir', lab.stateDir], 600_000)

  stage('npm installs the program, its example and its manual', async (lab) => {
    await slowDown(lab)
    const dir = scratch()
    const [installed, version] = await installPacked(dir, setUp)
    program = installed
    expect(await outputIn(dir, program, '--version')).toBe(version)
    expect(loadRunbook(await outputIn(dir, program, 'init', '--example')).nodes).not.toEqual([])
    const manual = /^The manual: (.*)$/m.exec(await outputIn(dir, program, '--help'))?.[1] ?? ''
    expect(readdirSync(join(manual, '..', 'docs'))).toContain('troubleshooting.md')
    if (setUp === 'tarball')
      expect(readFileSync(join(dir, 'share/man/man1/evha.1'), 'utf8')).toMatch(/^\.TH EVHA 1/)
  })

  stage(
    'init asks for the hosts, their keys, a passphrase that it never shows, and the proxy',
    async (lab) => {
      const { ssh, raftPort } = lab.hosts[0] ?? expect.fail()
      const [key, out, phrase] = [
        join(scratch(), 'key'),
        join(scratch(), 'asked.yaml'),
        'the phrase of a key',
      ]
      copyFileSync(ssh.identityFile, key)
      execFileSync('ssh-keygen', ['-q', '-p', '-P', '', '-N', phrase, '-f', key])
      const known = join(scratch(), 'known_hosts')
      const logins = lab.hosts.map(({ ssh: { user, host, port } }) => `${user}@${host}:${port}`)
      const run = guided(
        lab,
        `init --identity ${key} --known-hosts ${known} --raft-port ${raftPort} --out ${out}`,
      )
      for (const [question, answer] of [
        ['the sequencer', logins[0]],
        ['a host for a new node', logins[1]],
        ['another one (at least one more', logins[2]],
        ['another one (enter', ''],
        ['passphrase of', phrase],
        ['Do the fingerprints match? Type yes', 'yes'],
        ['where should the proxy run', ''],
      ] as const) {
        await run.shows(question)
        run.type(`${answer}${enter}`)
      }
      await exits(run, 0)
      expect(run.screen()).not.toContain(phrase)
      expect(run.screen().match(/SHA256:/g)).toHaveLength(3)
      expect(loadRunbook(out).traffic.route?.proxies).toEqual(lab.names)
      expect(rowsFrom(run, 'found')).toBeLessThan(24)
      expect(loadRunbook(out).nodes.map(({ home }) => home)).toEqual(
        loadRunbook(lab.runbook).nodes.map(({ home }) => home),
      )
    },
  )

  if (setUp === 'git-url')
    stage('a rehearsal on the lab needs no hosts, and leaves no lab', async (lab) => {
      const [stateDir, runbook] = [scratch(), join(scratch(), 'three.yaml')]
      writeFileSync(runbook, withKeys(readFileSync(lab.runbook, 'utf8'), { 'window.budgetSeconds': 30 }))
      const words = [...recipe('evha rehearse --on lab'), runbook, '--json', '--state-dir', stateDir]
      expect(JSON.parse(await outputIn(stateDir, program, ...words))).toMatchObject({
        ok: true,
        on: 'lab',
        failure: null,
      })
      expect(existsSync(join(stateDir, 'rehearsal', 'lab'))).toBe(false)
    })

  stage('a second lab runs beside this one, and goes down without a trace, also after a kill', async () => {
    const stateDir = scratch()
    const up = await evha([
      ...recipe('evha lab up'),
      '--bare',
      '--rtt',
      '10',
      '--nodes',
      '3',
      '--json',
      '--state-dir',
      stateDir,
    ])
    const { pid, runbook } = JSON.parse(up.stdout) as LabInfo
    const checked = await evha(['check', runbook, '--json', '--state-dir', stateDir])
    process.kill(pid, 'SIGKILL')
    expect((await evha([...recipe('evha lab down'), '--state-dir', stateDir])).code).toBe(0)
    expect(JSON.parse(checked.stdout)).toMatchObject({ ok: true, isNew: true })
    const { socket, dir } = labFiles(stateDir)
    expect([processesMarked(socket), existsSync(dir)]).toEqual([[], false])
  })

  stage(
    "a rehearsal with its own runbook takes nothing of production's, and cleans nothing of it",
    async (lab) => {
      const [text, before] = [readFileSync(lab.runbook, 'utf8'), filesOf(lab)]
      const [RUNBOOK, STAGING] = [join(lab.stateDir, 'production.yaml'), join(lab.stateDir, 'staging.yaml')]
      writeFileSync(RUNBOOK, withKeys(text, { staging: false }))
      const rehearse = recipe('evha rehearse STAGING --production RUNBOOK --data 40GiB', {
        RUNBOOK,
        STAGING,
        '40GiB': '1MiB',
      })
      writeFileSync(STAGING, stagingOn(lab, lab.chain))
      expect((await expectExit(lab, 1, rehearse)).said).toContain('its chain id is the production one')
      writeFileSync(
        STAGING,
        withKeys(stagingOn(lab, 'other'), { 'nodes.0.home': loadRunbook(RUNBOOK).source.home }),
      )
      expect((await expectExit(lab, 1, rehearse)).said).toContain('a rehearsal overwrites nothing')
      expect((await expectExit(lab, 3, recipe('evha rehearse STAGING --clean', { STAGING }))).said).toContain(
        'was not made by a rehearsal',
      )
      expect(filesOf(lab)).toEqual(before)
    },
  )

  stage('the plan fits a screen', async (lab) => {
    const run = guided(lab, 'plan RUNBOOK --no-color')
    await exits(run, 0)
    expect(run.screen()).toMatch(/raft.enable.*true/)
    expect(run.screen().trim().split('\n').length).toBeLessThanOrEqual(40)
  })

  stage('at the cutover gate neither "yes", Ctrl-C, a pipe nor a pause stops the chain', async (lab) => {
    const sequencer = await invocationOn(lab, 'node-1')
    const run = guided(lab, 'migrate RUNBOOK')
    await run.shows('preparing the peers')
    run.resize(50)
    await run.shows('testing binary')
    await run.shows('✓')
    run.resize(80)
    expect(tooWide(run.screen(), 'testing binary', 50)).toEqual([])
    await answers(run, 'Ready to cut over', `yes${enter}`)
    await run.shows('"yes" is not the chain id')
    await run.shows('chain id')
    run.type(ctrlC)
    await exits(run, 4)
    expect(run.screen()).toMatch(/To be asked again, type:\s+evha resume \S+ --state-dir/)
    const piped = spawnSync(program, ['resume', '--yes', '--state-dir', lab.stateDir], {
      input: `y\n${lab.chain}\n`,
      timeout: 120_000,
    })
    expect(piped.status).toBe(4)
    const paused = guided(lab, 'resume')
    await paused.shows('Ready to cut over')
    expect((await expectExit(lab, 7, 'resume')).said).toContain('since')
    await expectExit(lab, 0, 'pause')
    await exits(paused, 130)
    expect(await invocationOn(lab, 'node-1')).toBe(sequencer)
  })

  // CI has it in there-and-back, and a signal from this terminal in the stages around.
  if (setUp === 'git-url')
    stage('Ctrl-C in the window turns back at once', async (lab) => {
      const run = guided(lab, 'resume', ...toFinishGate)
      await run.shows('is down from here')
      run.type(ctrlC)
      await exits(run, 5)
      expect(run.screen()).toContain('turning back now')
      await hasReturned(lab)
    })

  stage(
    'the terminal closes in the window, while another one watches: the run turns back before its gate',
    async (lab) => {
      const run = guided(lab, 'resume')
      await answers(run, 'Ready to cut over', '')
      const watch = guided(lab, 'status --watch')
      await watch.shows('at the gate cutover')
      run.type(`${lab.chain}${enter}`)
      await run.shows('is down from here')
      await run.hangUp()
      expect((await expectExit(lab, 0, 'status')).said).toContain('the terminal was closed')
      await exits(watch, 0)
      await hasReturned(lab)
    },
  )

  stage('the workstation sleeps at the commit gate: its late approval commits nothing', async (lab) => {
    const run = guided(lab, 'resume')
    await toCommitGate(lab, run)
    const pid = run.pid()
    process.kill(pid, 'SIGSTOP')
    await makesBlocks(lab, 'node-1')
    const sequencer = await invocationOn(lab, 'node-1')
    run.type(`${lab.chain}${enter}`)
    // `script` stops with its child.
    run.process.kill('SIGCONT')
    process.kill(pid, 'SIGCONT')
    // When its heartbeat is the first to notice the return, evha offers another attempt; otherwise it ends.
    const offersAnother = answers(run, 'Ready to cut over', enter).then(
      () => true,
      () => false,
    )
    await exits(run, (await offersAnother) ? 4 : 5)
    await runOnHost(lab, 'node-1', 'grep -q ^returned var/lib/evha/decision')
    await makesBlocks(lab, 'node-1')
    expect(await invocationOn(lab, 'node-1')).toBe(sequencer)
  })

  stage('the chain id approves each gate', async (lab) => {
    const run = guided(lab, 'resume')
    await toCommitGate(lab, run)
    run.type(`${lab.chain}${enter}`)
    await answers(run, 'Ready to finish', '')
    expect(tooWide(run.screen(), 'Ready to cut over', 80)).toEqual([])
    run.type(`${lab.chain}${enter}`)
    await exits(run, 0)
    expect(run.screen()).toContain(`evha watch ${lab.runbook} --set-up`)
    const { approvals } = await expectReport(lab, 0, 'report')
    expect(approvals.slice(-3)).toMatchObject(
      toTheEnd.map((gate) => ({ gate, by: 'operator at the terminal' })),
    )
    await makesBlocks(lab)
  })
})
