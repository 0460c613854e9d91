// Each worker has a set of hosts of its own, so that journeys can run side by side. Its name has the process id, because
// two living workers may have the same VITEST_POOL_ID.
const set = `evha-hosts-${process.pid}`
process.env['EVHA_HOSTS_DIR'] = `/var/tmp/${set}`
process.env['EVHA_HOSTS_NETNS'] = set
