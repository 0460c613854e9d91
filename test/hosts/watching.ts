import { setTimeout as sleep } from 'node:timers/promises'
import { recipe } from '../documented.ts'
import { until } from '../site/site.ts'
import { type Hosts, run, script } from './hosts.ts'

/** A watcher beside the test hosts. Its metrics are on loopback of their network. */
export function startWatcher(hosts: Hosts, port: number, args: readonly string[]) {
  const started = hosts.start(...args, '--metrics', String(port))
  const scrape = async () =>
    (
      await run(script, ['within', 'curl', '-s', '--noproxy', '*', '-m', '10', `127.0.0.1:${port}/metrics`])
        .ended
    ).stdout
      .replace(/,?chain="[^"]*"/g, '')
      .replaceAll('{}', '')
  const end = () => {
    started.kill('SIGTERM')
    return started.ended
  }
  /** Waits for a scrape with all these lines, and returns it. */
  const shows = (...lines: string[]) =>
    until(
      lines.join(' and '),
      async () => {
        const text = await scrape()
        return lines.every((line) => text.includes(`\n${line}`)) ? text : sleep(1_000, undefined)
      },
      300_000,
    ).catch(async (thrown: Error) => {
      const { stdout, stderr } = await end()
      throw new Error(`${thrown.message}\n${stdout}${stderr}`)
    })
  return { scrape, shows, end }
}

export const repairing = (hosts: Hosts): string[] =>
  recipe('evha watch RUNBOOK --confirm repair=CHAIN_ID', {
    RUNBOOK: hosts.runbook,
    'repair=CHAIN_ID': `repair=${hosts.chain}`,
  })
