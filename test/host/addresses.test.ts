import { expect, test } from 'vitest'
import { addressesInWords, hasAddress, readAddresses } from '../../src/host/addresses.ts'

const own = readAddresses(`1: lo    inet 127.0.0.1/8 scope host lo\\       valid_lft forever
2: ens5    inet6 2001:db8::5/64 scope global \\       valid_lft forever
2: ens5    inet6 2001:db8::6/64 scope global dadfailed tentative \\       valid_lft forever
2: ens5    inet6 fe80::1/64 scope link \\       valid_lft forever
2: ens5    inet 172.31.0.15/20 metric 100 brd 172.31.15.255 scope global dynamic ens5\\       valid_lft 3000sec
3: docker0    inet 172.17.0.1/16 brd 172.17.255.255 scope global docker0\\       valid_lft forever
4: tun0    inet 10.8.0.6 peer 10.8.0.5/32 scope global tun0\\       valid_lft forever
`)

test('a host has an address in any spelling, but not that of its peer, a duplicate or a part of one', () => {
  for (const ip of ['172.31.0.15', '2001:DB8:0::5', '10.8.0.6']) expect(hasAddress(own, ip), ip).toBe(true)
  for (const ip of ['172.31.0.1', '2001:db8::6', '10.8.0.5']) expect(hasAddress(own, ip), ip).toBe(false)
})

test('only addresses that another host could reach are offered, private ones first', () => {
  expect(addressesInWords(own)).toBe('172.31.0.15 (ens5), 10.8.0.6 (tun0), 2001:db8::5 (ens5)')
})
