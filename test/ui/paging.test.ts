import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { alertmanagerConfig, prometheusConfig } from '../../src/ui/watch/paging.ts'
import { scratch } from '../journal/scratch.ts'

const rules = join(import.meta.dirname, '../../monitoring/evha.rules.yml')
const own = `# mine
alerting:
rule_files:
  # - first.yml
scrape_configs:
  - { job_name: node, static_configs: [{ targets: ['localhost:9100'] }] }
`

function promtool(file: string, text: string, ...verb: string[]): string {
  const cwd = scratch()
  copyFileSync(rules, join(cwd, 'evha.rules.yml'))
  writeFileSync(join(cwd, file), text)
  return execFileSync('promtool', [...verb, file], { cwd, encoding: 'utf8' })
}
const withPromtool = test.skipIf(!existsSync('/usr/bin/promtool'))

withPromtool.each(['', own])('Prometheus loads its file with the rules (%#)', (text) => {
  expect(promtool('p.yml', prometheusConfig(text, '127.0.0.1:9464'), 'check', 'config')).toMatch(
    /\d\d rules found/,
  )
})

withPromtool('requests that wait beside a running chain page, and those of a failover do not', () => {
  const waits = (values: string, count: number) => ({
    interval: '10s',
    input_series: [
      { series: 'evha_proxy_requests_waiting', values },
      ...['evha_cluster_up', 'evha_watch_info'].map((series) => ({ series, values: '1x9' })),
    ],
    promql_expr_test: [
      {
        expr: 'count(ALERTS{alertname="EvhaUsersWait",alertstate="firing"}) or vector(0)',
        eval_time: '40s',
        exp_samples: [{ value: count }],
      },
    ],
  })
  const cases = {
    rule_files: ['evha.rules.yml'],
    evaluation_interval: '5s',
    tests: [waits('3x9', 1), waits('0 0 0 3 3', 0)],
  }
  expect(promtool('t.yml', JSON.stringify(cases), 'test', 'rules')).toContain('SUCCESS')
})

test("the operator's entries stay, and a second set-up adds nothing twice", () => {
  const once = prometheusConfig(own, 'a:1')
  expect(once).toMatch(/# mine.*job_name: node.*job_name: evha/s)
  expect(prometheusConfig(once, 'a:1')).toBe(once)
  const mine = 'route: { receiver: mail }\nreceivers: [{ name: mail }]\n'
  expect(parse(alertmanagerConfig(alertmanagerConfig(mine, 'http://old'), 'http://a/#: b'))).toMatchObject({
    route: { receiver: 'mail', routes: [{ receiver: 'evha' }] },
    receivers: [{ name: 'mail' }, { name: 'evha', webhook_configs: [{ url: 'http://a/#: b' }] }],
  })
  expect(() => prometheusConfig(`${own}rule_files: []`, 'a:1')).toThrow('not a valid configuration')
})
