// The real Prometheus with evha's rules and a watcher, on loopback of the hosts' network.

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Hosts, run, script } from '../../hosts/hosts.ts'
import { startWatcher } from '../../hosts/watching.ts'

const [metricsPort, prometheusAt] = [9464, '127.0.0.1:9490']
const rules = join(import.meta.dirname, '..', '..', '..', 'monitoring', 'evha.rules.yml')

async function labelsOf(query: string): Promise<Record<string, string>[]> {
  const words = ['curl', '-sG', '--noproxy', '*', '-m', '20', '--data-urlencode', `query=${query}`]
  const { stdout } = await run(script, ['within', ...words, `${prometheusAt}/api/v1/query`]).ended
  const answer = JSON.parse(stdout) as { data: { result: { metric: Record<string, string> }[] } }
  return answer.data.result.map(({ metric }) => metric)
}

/** Returns the function that ends both, and names every alert that has fired meanwhile. */
export async function watchAlerts(hosts: Hosts): Promise<() => Promise<string[]>> {
  const watcher = startWatcher(hosts, metricsPort, ['watch', hosts.runbook])
  await watcher.shows('evha_cluster_up 1')
  const [config, data] = [join(hosts.stateDir, 'prometheus.yml'), join(hosts.stateDir, 'prometheus')]
  const settings = {
    global: { scrape_interval: '5s', evaluation_interval: '5s' },
    rule_files: [rules],
    scrape_configs: [{ job_name: 'evha', static_configs: [{ targets: [`127.0.0.1:${metricsPort}`] }] }],
  }
  writeFileSync(config, JSON.stringify(settings))
  rmSync(data, { recursive: true, force: true })
  const flags = [
    `--config.file=${config}`,
    `--storage.tsdb.path=${data}`,
    `--web.listen-address=${prometheusAt}`,
  ]
  const prometheus = run(script, ['within', 'prometheus', ...flags], { timeoutMs: 86_400_000 })
  return async () => {
    try {
      if ((await labelsOf('evha_cluster_up')).length === 0) return ['Prometheus has no metric of the watcher']
      const fired = await labelsOf('max_over_time(ALERTS{alertstate="firing"}[1d])')
      return fired.map(({ alertname, id = '', node = '' }) => `an alert: ${alertname} ${id} ${node}`.trim())
    } finally {
      prometheus.kill('SIGTERM')
      await Promise.allSettled([prometheus.ended, watcher.end()])
    }
  }
}
