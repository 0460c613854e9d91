import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../free-ports.ts'

export const hasPrometheus = existsSync('/usr/bin/promtool')
export const monitoring = join(import.meta.dirname, '..', '..', 'monitoring')
const rulesFile = join(monitoring, 'evha.rules.yml')

interface Alert {
  readonly state: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

/** Debian's Prometheus on loopback, with the shipped rules. Its own wait of 30 s before an alert proves nothing of evha. */
export async function startPrometheus(dir: string, watcherPort: number) {
  const [config, at] = [join(dir, 'prometheus.yml'), `127.0.0.1:${await freePort()}`]
  const job = {
    job_name: 'evha',
    scrape_interval: '2s',
    static_configs: [{ targets: [`127.0.0.1:${watcherPort}`] }],
  }
  const rules = join(dir, 'rules.yml')
  writeFileSync(rules, readFileSync(rulesFile, 'utf8').replaceAll('for: 30s', 'for: 10s'))
  writeFileSync(config, JSON.stringify({ rule_files: [rules], scrape_configs: [job] }))
  const flags = [
    `--config.file=${config}`,
    `--storage.tsdb.path=${join(dir, 'tsdb')}`,
    `--web.listen-address=${at}`,
  ]
  const child = spawn('prometheus', flags, { stdio: 'ignore' })
  const ended = once(child, 'exit')
  const ask = async <T>(path: string) =>
    ((await (await fetch(`http://${at}/api/v1/${path}`)).json()) as { data: T }).data
  return {
    firing: async () =>
      (await ask<{ alerts: Alert[] }>('alerts')).alerts.filter(({ state }) => state === 'firing'),
    values: async (query: string) =>
      (
        await ask<{ result: { value: [number, string] }[] }>(`query?query=${encodeURIComponent(query)}`)
      ).result.map(({ value }) => Number(value[1])),
    stop: () => {
      child.kill('SIGKILL')
      return ended
    },
  }
}
