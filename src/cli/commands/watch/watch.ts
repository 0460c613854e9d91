import { userInfo } from 'node:os'
import { join, resolve } from 'node:path'
import { type Command, InvalidArgumentError } from 'commander'
import { usage } from '../../../base/errors.ts'
import { hostPort } from '../../../base/host-port.ts'
import { quote } from '../../../base/quote.ts'
import { type TimedEvent, Watcher, type WatchOptions } from '../../../operate/watch/watcher.ts'
import { stateDirOption } from '../../../run/command-on.ts'
import { refuseOtherChain } from '../../../run/drive/drive.ts'
import { refuseUnusableHooks } from '../../../run/hooks/hooks.ts'
import { installedIn } from '../../../run/installed.ts'
import { evhaVersion } from '../../../run/version.ts'
import { type LoadedRunbook, loadRunbook } from '../../../runbook/load.ts'
import type { HostPort } from '../../../runbook/words.ts'
import { widthOf } from '../../../ui/columns.ts'
import { printable } from '../../../ui/printable.ts'
import { paletteOf, wantsColour } from '../../../ui/style.ts'
import { LiveRegion } from '../../../ui/terminal/live-region.ts'
import { terminalPassphrase } from '../../../ui/terminal/passphrase.ts'
import { serveMetrics } from '../../../ui/watch/metrics-server.ts'
import { eventsShown, screenLines } from '../../../ui/watch/screen.ts'
import { watchUnit } from '../../../ui/watch/unit.ts'
import { explain } from '../../help.ts'
import { untilSignal } from '../../interrupts.ts'
import { jsonOf } from '../../json/schema.ts'
import { talk, writeData } from '../../output.ts'
import type { Act, Result } from '../../result.ts'
import type { SharedOptions } from '../../shared-options.ts'
import { terminalOf } from '../../typed-name.ts'
import { writePaging } from './set-up.ts'

interface Options {
  readonly metrics?: HostPort
  readonly printUnit?: boolean
  readonly setUp?: string | true
}

/** `evha watch RUNBOOK` */
export function addWatch(program: Command, act: Act): void {
  explain(program.command('watch'), 'monitor a cluster, with metrics, alerts and optional repairs', [
    ['evha watch runbook.yaml', 'show the cluster live until Ctrl-C; changes nothing'],
    ['evha watch runbook.yaml --set-up', 'set up alerting with Prometheus and Alertmanager'],
    ['evha watch runbook.yaml --metrics 9464', 'also serve /metrics for Prometheus, on loopback'],
    ['evha watch runbook.yaml --confirm repair=my-chain', 'also repair a member that has been out for 90 s'],
    ['evha watch runbook.yaml --metrics 9464 --print-unit', 'print a systemd unit that runs this command'],
  ])
    .argument('<runbook>', 'the runbook file')
    .option(
      '--metrics <host:port>',
      'serve /metrics at this address; a port alone means 127.0.0.1',
      addressIn,
    )
    .option(
      '--set-up [url]',
      'write the files that send alerts to this webhook, print the command that installs them, and exit',
    )
    .option('--print-unit', 'print a systemd unit for this command, and exit')
    .action((path: string, options: Options) =>
      act((shared) => {
        const runbook = loadRunbook(resolve(path))
        const gate = [...shared.confirms.keys()].find((name) => name !== 'repair')
        if (gate !== undefined)
          throw usage(
            `a watcher cannot approve the gate ${gate}`,
            'leave it out; only --confirm repair=CHAIN_ID counts',
          )
        refuseOtherChain(runbook, shared)
        refuseUnusableHooks(runbook)
        return (options.printUnit === true || options.setUp !== undefined ? printUnit : watch)(
          runbook,
          options,
          shared,
        )
      }),
    )
}

function addressIn(written: string): HostPort {
  const [, v6, name, digits] = /^(?:(?:\[([\da-f:.]+)\]|([\w.-]*)):)?(\d{1,5})$/i.exec(written) ?? []
  const port = Number(digits)
  if (port >= 1 && port <= 65_535) return { host: v6 || name || '127.0.0.1', port }
  throw new InvalidArgumentError('It is a port or HOST:PORT, such as 9464 or 0.0.0.0:9464.')
}

async function watch(
  { path, chain }: LoadedRunbook,
  { metrics }: Options,
  shared: SharedOptions,
): Promise<Result> {
  const { stateDir, json } = shared
  const watcher = new Watcher()
  const labels = { chain, version: evhaVersion, runbook: quote(path) + stateDirOption(stateDir) }
  const stopServing = metrics && (await serveMetrics(metrics, () => ({ ...watcher.status(), ...labels })))
  const serves =
    metrics === undefined ? '' : `; metrics: http://${hostPort(metrics.host, metrics.port)}/metrics`
  talk([`watching ${chain}${serves}`])
  const mayRepair = shared.confirms.has('repair')
  const redraws = process.stdout.isTTY === true && process.env['TERM'] !== 'dumb' && !json
  await untilSignal(['SIGINT', 'SIGTERM'], (signal) =>
    watcher.run({
      runbookPath: path,
      stateDir,
      mayRepair,
      signal,
      ask: terminalPassphrase({ ...terminalOf(shared), closing: signal }),
      ...(redraws ? onScreen(chain, mayRepair, shared, signal) : inLines(chain, json)),
    }),
  ).finally(stopServing)
  return { exitCode: 0, json: null, text: '' }
}

type Display = Pick<WatchOptions, 'onEvent' | 'onView'>

const inLines = (chain: string, json: boolean): Display => ({
  onEvent: (event) =>
    writeData(
      `${json ? JSON.stringify(jsonOf('watchEvent', { chain, ...event })) : `${event.at.slice(0, 19)}Z ${printable(event.says)}`}\n`,
    ),
  onView: () => undefined,
})

function onScreen(chain: string, mayRepair: boolean, { color }: SharedOptions, ended: AbortSignal): Display {
  const region = new LiveRegion(process.stdout)
  const palette = paletteOf(wantsColour(process.stdout, process.env, color))
  let events: readonly TimedEvent[] = []
  return {
    onEvent: (event) => {
      events = [event, ...events].slice(0, eventsShown)
      // The screen cuts long lines, and these have a command to paste.
      if (ended.aborted) talk([printable(event.says)])
      else if (event.event === 'repair') region.write(`${printable(event.says)}\n`)
    },
    onView: (view) =>
      region.show(screenLines({ chain, mayRepair, view, events }, widthOf(process.stdout) - 1, palette)),
  }
}

const usualMetrics = { host: '127.0.0.1', port: 9464 }

async function printUnit(
  { path, chain }: LoadedRunbook,
  { setUp, metrics = setUp === undefined ? undefined : usualMetrics }: Options,
  shared: SharedOptions,
): Promise<Result> {
  const { stateDir, confirms } = shared
  const name = `evha-watch-${chain}.service`
  const text = watchUnit(chain, userInfo().username, [
    process.execPath,
    join(installedIn, 'dist', 'cli', 'main.js'),
    ...['watch', path, '--state-dir', stateDir],
    ...(metrics === undefined ? [] : ['--metrics', hostPort(metrics.host, metrics.port)]),
    ...(confirms.has('repair') ? ['--confirm', `repair=${chain}`] : []),
  ])
  const json = jsonOf('watchUnit', { name, text })
  if (setUp !== undefined && metrics !== undefined)
    return { exitCode: 0, json, text: '', last: await writePaging({ name, text }, metrics, setUp, shared) }
  const last = [
    `save it as /etc/systemd/system/${name}, then: systemctl enable --now ${name}`,
    'a unit has no ssh-agent and no terminal, so its SSH key must need no passphrase, and sudo no password',
    `alert rules and dashboard: ${join(installedIn, 'monitoring')}`,
  ]
  return { exitCode: 0, json, text, last }
}
