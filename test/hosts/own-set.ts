// What lets journeys run side by side. The names have the process id, because two living workers may have the same VITEST_POOL_ID.
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll } from 'vitest'

const set = `evha-hosts-${process.pid}`
process.env['EVHA_HOSTS_DIR'] = `/var/tmp/${set}`
process.env['EVHA_HOSTS_NETNS'] = set

// Outside a control group Linux gives each session the weight of a whole group. Every node and every command of an embedded
// lab is a session, so one lab would starve the hosts of the other journeys.
const cpu = '/sys/fs/cgroup/cpu'
const isUngrouped = () => /^\d+:cpu(,cpuacct)?:\/$/m.test(readFileSync('/proc/self/cgroup', 'utf8'))
if (process.env['EVHA_HOSTS'] === '1' && existsSync(cpu) && isUngrouped()) {
  const group = join(cpu, `evha-journey-${process.pid}`)
  mkdirSync(group, { recursive: true })
  writeFileSync(join(group, 'cgroup.procs'), String(process.pid))
  afterAll(() => {
    writeFileSync(join(cpu, 'cgroup.procs'), String(process.pid))
    // A process that is still ending keeps the group, which the worker's next journey uses again.
    if (readFileSync(join(group, 'cgroup.procs'), 'utf8') === '') rmdirSync(group)
  })
}
