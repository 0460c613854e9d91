// The installer of `watch --set-up`, with a directory for /etc. The service manager and apt only record their calls.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { shellFile, withLibraries } from '../../src/base/shell-files.ts'
import { scratch } from '../host/locally.ts'

/** As the one of Ubuntu 22.04, it lacks --syntax-only and looks for the rules beside the configuration. */
const oldPromtool = `case $* in
  *--syntax-only*) echo 'unknown long flag' >&2; exit 1 ;;
  'check config /'*) [ -e "$(dirname "$3")/evha.rules.yml" ] && ! grep -q broken "$3" ;;
esac`

/** `deaf` names a unit that never gets its port. The host has no curl. */
function install({ isThere = false, hasPromtool = false, args = '', config = '', deaf = '' }) {
  const dir = scratch()
  for (const name of ['bin', 'packages', 'etc/default', 'etc/prometheus', 'etc/systemd/system'])
    mkdirSync(`${dir}/${name}`, { recursive: true })
  const program = (path: string, text: string) =>
    writeFileSync(`${dir}/${path}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  const tools = 'command -v sh dirname grep sed rm cp install | while read -r one; do ln -s "$one" bin; done'
  spawnSync('bash', ['-c', tools], { cwd: dir })
  program(`${isThere || hasPromtool ? 'bin' : 'packages'}/promtool`, oldPromtool)
  program(`${isThere ? 'bin' : 'packages'}/amtool`, `[ "$2" != alert ] || echo alert >> ${dir}/calls`)
  program('bin/sleep', '')
  program('bin/ss', `echo 'LISTEN 0 4096 127.0.0.1:9090 0.0.0.0:* users:(("other",pid=70,fd=3))'`)
  program('bin/apt-get', `echo "apt-get $1" >> ${dir}/calls; cp ${dir}/packages/* ${dir}/bin`)
  program(
    'bin/systemctl',
    `case $* in
  *is-active* | cat*) ${isThere} ;;
  show*' ${deaf}') echo 7 ;;
  show*) echo 70 ;;
  *) echo "$*" >> ${dir}/calls ;;
esac`,
  )
  const services = ['prometheus', 'prometheus-alertmanager']
  for (const name of services) writeFileSync(`${dir}/etc/default/${name}`, `ARGS="${args}"\n`)
  for (const name of ['prometheus.yml', 'alertmanager.yml', 'evha.rules.yml', 'evha-watch-c.service'])
    writeFileSync(`${dir}/${name}`, config)
  const text = withLibraries(shellFile('install-paging.sh'))
  writeFileSync(`${dir}/install.sh`, text.replaceAll('/etc/', `${dir}/etc/`).replaceAll(' -g prometheus', ''))
  const ended = spawnSync('/bin/sh', [`${dir}/install.sh`], { env: { PATH: `${dir}/bin` }, encoding: 'utf8' })
  const read = (path: string) => readFileSync(`${dir}/${path}`, 'utf8').trim()
  return {
    ...ended,
    calls: () => read('calls').split('\n'),
    settings: services.map((name) => read(`etc/default/${name}`)),
    installed: readdirSync(`${dir}/etc/prometheus`).sort(),
  }
}

test('what it installs listens on loopback, and does not start before that', () => {
  const { status, stderr, settings, calls, installed } = install({})
  expect([status, stderr]).toEqual([0, ''])
  expect(settings).toEqual([
    'ARGS="--web.listen-address=127.0.0.1:9090 "',
    'ARGS="--web.listen-address=127.0.0.1:9093 --cluster.listen-address= "',
  ])
  expect(calls().slice(0, 3)).toEqual([
    'mask --quiet --runtime prometheus prometheus-alertmanager',
    'apt-get install',
    'unmask --quiet --runtime prometheus prometheus-alertmanager',
  ])
  expect(installed).toEqual(['alertmanager.yml', 'evha.rules.yml', 'prometheus.yml'])
  expect(calls().at(-1)).toBe('alert')
})

test('Prometheus is installed on a host that has only promtool', () => {
  expect(install({ hasPromtool: true }).calls()[0]).toBe(
    'mask --quiet --runtime prometheus prometheus-alertmanager',
  )
})

test.each(['evha-watch-c.service', 'prometheus', 'prometheus-alertmanager'])(
  'no test alert is sent while %s does not listen',
  (deaf) => {
    const { status, stderr, calls } = install({ deaf })
    expect([status, stderr]).toEqual([1, expect.stringContaining(`journalctl -u ${deaf}\n`)])
    expect(calls()).not.toContain('alert')
  },
)

test('services that run already keep their addresses, and the operator learns how to change them', () => {
  const { status, stdout, settings } = install({ isThere: true })
  expect([status, settings]).toEqual([0, ['ARGS=""', 'ARGS=""']])
  expect(stdout).toContain('prometheus-alertmanager: --web.listen-address=127.0.0.1:9093')
})

test('an address that the operator has chosen stays', () => {
  const args = '--web.listen-address=10.0.0.1:9000'
  expect(install({ args }).settings).toEqual([`ARGS="${args}"`, `ARGS="${args}"`])
})

test('a configuration that promtool refuses is not installed', () => {
  expect(install({ config: 'broken' })).toMatchObject({ status: 1, installed: ['evha.rules.yml'] })
})
