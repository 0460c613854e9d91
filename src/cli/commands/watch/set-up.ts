import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { usage } from '../../../base/errors.ts'
import { hostPort } from '../../../base/host-port.ts'
import { quote } from '../../../base/quote.ts'
import { shellFile, withLibraries } from '../../../base/shell-files.ts'
import { isWildcard } from '../../../evnode/config/listeners.ts'
import { makePrivateDirectory } from '../../../journal/private-directory.ts'
import { installedIn } from '../../../run/installed.ts'
import type { HostPort } from '../../../runbook/words.ts'
import { widthOf, wrap } from '../../../ui/columns.ts'
import { askPlainly } from '../../../ui/terminal/line.ts'
import { alertmanagerConfig, prometheusConfig, prometheusDir } from '../../../ui/watch/paging.ts'
import type { SharedOptions } from '../../shared-options.ts'
import { terminalOf } from '../../typed-name.ts'

const examplePager = 'https://pager.example/hook'

/** `watch --set-up`: writes the unit and the files of Prometheus and Alertmanager. Returns the last lines. */
export async function writePaging(
  unit: { readonly name: string; readonly text: string },
  metrics: HostPort,
  given: string | true,
  shared: SharedOptions,
): Promise<string[]> {
  const url =
    given === true
      ? await askPlainly(terminalOf(shared), 'the webhook URL to which Alertmanager should send alerts')
      : given
  if (url === null || !/^https?:\/\/\S+$/.test(url) || !URL.canParse(url))
    throw usage(
      'no webhook URL for the alerts is given',
      `type the command again with yours: --set-up ${examplePager}`,
    )
  const listens = hostPort(metrics.host, metrics.port)
  const files = {
    [unit.name]: unit.text,
    'prometheus.yml': prometheusConfig(
      existing('prometheus.yml'),
      isWildcard(listens) ? `localhost:${metrics.port}` : listens,
    ),
    'alertmanager.yml': alertmanagerConfig(existing('alertmanager.yml'), url),
    'evha.rules.yml': readFileSync(join(installedIn, 'monitoring', 'evha.rules.yml'), 'utf8'),
    'install.sh': withLibraries(shellFile('install-paging.sh')),
  }
  const dir = join(shared.stateDir, unit.name.replace(/^evha-|\.service$/g, ''))
  makePrivateDirectory(dir)
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text, { mode: 0o600 })
  const says = `evha has written the watcher's unit, and copies of this machine's Prometheus and Alertmanager configuration with evha's entries added. The watcher needs a machine that stays on, and an SSH key without a passphrase. To install the files here and get a test alert:`
  return [...wrap(says, widthOf(process.stderr)), `  sudo sh ${quote(join(dir, 'install.sh'))}`]
}

function existing(name: string): string {
  const path = join(prometheusDir, name)
  try {
    return readFileSync(path, 'utf8')
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw usage(
      `${path} cannot be read, so evha cannot keep the settings in it`,
      `join its group, and log in again: sudo usermod -aG prometheus "$USER"`,
      { cause },
    )
  }
}
