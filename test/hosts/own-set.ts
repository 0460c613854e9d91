// Each worker has a set of hosts of its own, so that two files can run side by side.
// A second run of the tests on the same machine needs another EVHA_HOSTS_SET.
const set = `${process.env['EVHA_HOSTS_SET'] ?? 'evha-hosts'}-${process.env['VITEST_POOL_ID']}`
process.env['EVHA_HOSTS_DIR'] = `/var/tmp/${set}`
process.env['EVHA_HOSTS_NETNS'] = set
