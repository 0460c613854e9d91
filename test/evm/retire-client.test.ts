import { expect, test } from 'vitest'
import { retireClient } from '../../src/evm/install/retire.ts'
import { shimmedHost } from './shimmed-host.ts'

test.each([
  ['that evha made', 'made', null],
  ['that the operator has put there', 'own', 'own'],
])(
  "on a host that has left, evha ends its client; the node's JWT secret is one %s",
  async (_, secret, left) => {
    const { dir, host, put, read } = shimmedHost()
    const client = `${host.spec.unit.replace('.service', '')}-client`
    put({
      [`${client}/installed`]: `run r\nunit el.service\njwt ${dir}/etc/jwt.hex\n`,
      [`${client}/etc/jwt.hex`]: 'made',
      [`${client}/datadir/db`]: 'blocks',
      'etc/jwt.hex': secret,
      'units/el.service': '',
      'el.service.state': 'active',
    })
    for (const time of [1, 2])
      expect(await host.remote.run(retireClient(host.spec)), `${time}`).toMatchObject({ exitCode: 0 })
    const files = [
      'etc/jwt.hex',
      `${client}/etc/jwt.hex`,
      'units/el.service',
      'el.service.state',
      `${client}/datadir/db`,
    ]
    expect(files.map(read)).toEqual([left, null, null, 'inactive', 'blocks'])
  },
)
