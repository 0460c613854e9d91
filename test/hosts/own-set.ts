// Each worker has a set of hosts of its own, so that two files can run side by side.
const set = `evha-hosts-${process.env['VITEST_POOL_ID']}`
process.env['EVHA_HOSTS_DIR'] = `/var/tmp/${set}`
process.env['EVHA_HOSTS_NETNS'] = set
