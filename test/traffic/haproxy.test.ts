import { expect, test } from 'vitest'
import { haproxyFindings, readHaproxy } from '../../src/traffic/haproxy.ts'

test.each([
  ['path ', ['haproxy-missing']],
  ['path /h\nHA-Proxy version 2.2.9-2 2023/12/23', ['haproxy-old']],
  ['path /h\nHAProxy version 2.4.0\nFeature list : +EPOLL +LUA\nselinux Permissive', []],
  ['path /h\nHAProxy version 3.2.1\nFeature list : +EPOLL -LUA', ['haproxy-without-lua']],
  ['path /h\nselinux Enforcing', ['selinux-enforcing']],
])('a host that prints %j', (printed, ids) => {
  expect(haproxyFindings('edge', readHaproxy(printed)).map(({ id }) => id)).toEqual(ids)
})
