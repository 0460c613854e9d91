// The order in which switch-version.sh stops, fits and starts. The journey `installed-clients` runs it on a host.
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { shellProgram } from '../../src/base/shell-files.ts'
import { locally, scratch } from '../host/locally.ts'

/**
 * A stop leaves the client a block ahead, and a node that starts beside such a client fails. Prints each fit, and each
 * start with its version and result.
 */
const host = `
note() { echo "$1" >> "$state.told"; }
get() { cat "$state.$1"; }
put() { echo "$2" > "$state.$1"; }
install_new() { put version new; }
install_old() { put version old; }
restore_files() { :; }
restart_client() { :; }
fit_client() { stop_node; put client fits; note "fit above $known"; }
timeout() { "\${@:2}"; }
sleep() { SECONDS=$((SECONDS + 1)); }
systemctl() {
  case $1 in stop | restart) [ "$(get unit)" != active ] || put client ahead; put unit inactive ;; esac
  case $1 in
    show) [[ $3 != *ActiveState ]] || echo "ActiveState=$(get unit)" ;;
    start | restart)
      [ "$(get unit)" != active ] || return 0
      if [[ $(get client) == fits && $(get version) != "$broken" ]]; then put unit active; else put unit failed; fi
      note "$(get version) $(get unit)" ;;
  esac
}`
const node = 'ask_height() { [ "$(get unit)" = active ] && stored=$((${stored:-6} + 1)); }'

function switches(stage: string, unit: string, broken = '') {
  const state = `${scratch()}/switch`
  writeFileSync(state, `${stage} 7 0\n`)
  const [version, client] = [stage === 'trying' ? 'new' : 'old', unit === 'active' ? 'fits' : 'ahead']
  for (const [name, value] of Object.entries({ unit, version, client }))
    writeFileSync(`${state}.${name}`, value)
  const program = shellProgram('switch-version.sh').text.replace(
    /^read -r stage/m,
    (line) => `${node}\n${line}`,
  )
  const args = [state, 'unit', '127.0.0.1', '1', '20', `${state}.marks`, `${state}.store`, '0']
  const { stderr } = locally({
    argv: ['bash', '-c', `broken=${broken}${host}\n${program}`, 'evha', ...args],
    says: '',
    mutates: true,
    timeoutMs: 60_000,
  })
  expect(stderr).toBe('')
  const [ended] = readFileSync(state, 'utf8').split(' ')
  return [...readFileSync(`${state}.told`, 'utf8').trim().split('\n'), `ends ${ended}`]
}

test('the client is fitted before the new version starts, and a client at the last known block opens no store', () => {
  expect(switches('switching', 'active')).toEqual(['fit above 7', 'new active', 'ends new'])
})

test('it is fitted again before the way back', () => {
  const steps = ['fit above 7', 'new failed', 'fit above 0', 'old active', 'ends old']
  expect(switches('switching', 'active', 'new')).toEqual(steps)
})

test.each([
  ['switching', 'new'],
  ['trying', 'new'],
  ['returning', 'old'],
  ['restored', 'old'],
])('after a power cut in the stage %s the host fits it, and the %s version runs', (stage, version) => {
  expect(switches(stage, 'failed')).toEqual(['fit above 0', `${version} active`, `ends ${version}`])
})
