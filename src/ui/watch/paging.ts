// The files that lead from the watcher to a pager. An existing configuration keeps all that it has.

import { type Document, isMap, isSeq, parseDocument } from 'yaml'
import { usage } from '../../base/errors.ts'

export const prometheusDir = '/etc/prometheus'

function edited(name: string, text: string, edit: (document: Document) => void): string {
  const document = parseDocument(text)
  if (document.errors.length > 0 || !(document.contents === null || isMap(document.contents)))
    throw usage(
      `${prometheusDir}/${name} is not a valid configuration`,
      'fix it, then type the command again',
    )
  edit(document)
  return document.toString({ lineWidth: 0 })
}

type Path = readonly (string | number)[]

/** The items of a list. Debian's files have keys whose items are all commented out. */
function listAt(document: Document, path: Path): unknown[] {
  if (path.length === 2 && !isMap(document.get(path[0]))) document.set(path[0], document.createNode({}))
  const found = document.getIn(path)
  if (isSeq(found)) return found.items
  const list = document.createNode([])
  document.setIn(path, list)
  return list.items
}

const indexOf = (items: readonly unknown[], key: string) =>
  items.findIndex((item) => isMap(item) && item.get(key) === 'evha')

/** With evha's rules, the watcher at `target` in the job `evha`, and an Alertmanager. */
export const prometheusConfig = (existing: string, target: string): string =>
  edited('prometheus.yml', existing, (document) => {
    const addOnce = (path: Path, word: string, item: unknown) => {
      const items = listAt(document, path)
      if (!JSON.stringify(items).includes(JSON.stringify(word))) items.push(document.createNode(item))
    }
    addOnce(['rule_files'], 'evha.rules.yml', 'evha.rules.yml')
    const jobs = listAt(document, ['scrape_configs'])
    if (indexOf(jobs, 'job_name') < 0)
      jobs.push(document.createNode({ job_name: 'evha', scrape_interval: '10s' }))
    addOnce(['scrape_configs', indexOf(jobs, 'job_name'), 'static_configs'], target, { targets: [target] })
    const managers = listAt(document, ['alerting', 'alertmanagers'])
    if (!/"(localhost|127\.0\.0\.1):9093"/.test(JSON.stringify(managers)))
      managers.push(document.createNode({ static_configs: [{ targets: ['localhost:9093'] }] }))
  })

/** With a route that sends evha's alerts to the webhook of a pager. */
export const alertmanagerConfig = (existing: string, url: string): string =>
  edited('alertmanager.yml', existing, (document) => {
    const routes = listAt(document, ['route', 'routes'])
    const route = {
      receiver: 'evha',
      matchers: ['alertname =~ "Evha.*"'],
      group_by: ['alertname'],
      group_wait: '5s',
    }
    if (indexOf(routes, 'receiver') < 0) routes.unshift(document.createNode(route))
    if (!document.hasIn(['route', 'receiver'])) document.setIn(['route', 'receiver'], 'evha')
    const receivers = listAt(document, ['receivers'])
    if (indexOf(receivers, 'name') < 0) {
      const commentBefore = ' For PagerDuty write instead: pagerduty_configs: [{ routing_key: KEY }]'
      receivers.push(Object.assign(document.createNode({ name: 'evha' }), { commentBefore }))
    }
    document.setIn(
      ['receivers', indexOf(receivers, 'name'), 'webhook_configs'],
      document.createNode([{ url }]),
    )
  })
