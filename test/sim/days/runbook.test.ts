// A runbook that does not fit the hosts, or that changes while its run is open.
import { expect } from 'vitest'
import { toTheEnd } from './day.ts'
import { day } from './days.ts'

const outside = '203.0.113.2'

for (const command of ['migrate', 'bootstrap'])
  day(`an address behind NAT blocks ${command}`, { isBare: command === 'bootstrap' }, async (today) => {
    today.set('nodes.1.address', outside)
    expect((await today.check(3)).blockers).toMatchObject([
      { id: 'address-not-on-host', host: 'node-2', cure: expect.stringContaining('has 10.0.0.2 (eth0)') },
    ])
    expect((await today.ends(3, `${command} RUNBOOK`)).said).toContain('on none of its interfaces')
  })

day('a host that cannot list its addresses is not said to lack one', async (today) => {
  today.host('node-2').programs.set('ip', () => 127)
  expect((await today.check(3)).blockers).toMatchObject([{ id: 'not-checked', host: 'node-2' }])
  await today.ends(3, `migrate RUNBOOK ${toTheEnd}`)
})
