import { test } from 'vitest'

const able = process.env['EVHA_HOSTS'] === '1'

/** A test that needs its own machines; skipped unless `script/hosts able` said yes. */
export const hostsTest = test.skipIf(!able)

/** A test on machines that run Docker. */
export const composeTest = test.skipIf(!able || process.env['EVHA_DOCKER'] === undefined)
