import { expect, test } from 'vitest'
import { declaredIn } from '../../src/host/container/inspect.ts'
import { containersIn, sequencerAmong } from '../../src/operate/attach/containers.ts'

const words = (...argv: string[]) => Buffer.from(argv.map((word) => `${word}\0`).join('')).toString('base64')

/** A container of Compose v2 in the form of `docker inspect` 20.10. */
const inspected = (pid: number, wish: object = {}) =>
  JSON.stringify({
    id: 'ab12',
    name: '/chain-sequencer-1',
    image: 'sha256:ab',
    reference: 'example/evm:v1',
    user: '',
    labels: {
      'com.docker.compose.project': 'chain',
      'com.docker.compose.service': 'sequencer',
      'com.docker.compose.project.working_dir': '/srv/chain',
    },
    pid,
    restart: 'on-failure',
    retries: 5,
    network: 'chain_default',
    mounts: [{ Type: 'volume', Source: '/v/_data', Destination: '/root/.evm/' }],
    networks: { chain_default: { Aliases: ['sequencer', 'ab12'] } },
    ports: { '7331/tcp': null, '7676/tcp': [{ HostIp: '0.0.0.0', HostPort: '17676' }] },
    ...wish,
  })
const engine = (swarm = 'inactive', security = '["name=seccomp,profile=default"]') =>
  `docker Docker version 28.2.2\nengine {"swarm":"${swarm}","security":${security}}\n`
const node = (pid: number, wish?: object) =>
  `container ${inspected(pid, wish)}\nprocess ${pid} /usr/bin/evm\nwords ${pid} ${words('evm', 'start', '--home=/root/.evm', '--note', 'two words')}\n`

test('reads a container with its restart policy, its ports and its command line', () => {
  expect(
    sequencerAmong(
      containersIn(`${engine()}${node(7)}directory 7 /root\nhome 7 /root/.evm\nhome 70 /other\n`),
      'a',
    ),
  ).toEqual({
    id: 'ab12',
    workingDirectory: '/root',
    name: 'chain-sequencer-1',
    imageId: 'sha256:ab',
    image: 'example/evm:v1',
    user: '',
    restart: 'on-failure:5',
    project: 'chain',
    service: 'sequencer',
    folder: '/srv/chain',
    mounts: [{ source: '/v/_data', destination: '/root/.evm' }],
    names: { chain_default: ['chain-sequencer-1', 'sequencer'] },
    ports: [{ inside: 7676, address: '0.0.0.0', port: 17676 }],
    homes: ['/root/.evm'],
    program: '/usr/bin/evm',
    argv: ['evm', 'start', '--home=/root/.evm', '--note', 'two words'],
  })
})

test('among several nodes the one that signs is the sequencer', () => {
  const started = (pid: number, name: string, ...flags: string[]) =>
    `container ${inspected(pid, { name })}\nwords ${pid} ${words('evm', 'start', '--home=/h', ...flags)}\n`
  const others = started(7, '/full') + started(8, '/off', '--evnode.node.aggregator=false')
  for (const flag of ['--evnode.node.aggregator', '--evnode.signer.passphrase_file=/p'])
    expect(sequencerAmong(containersIn(engine() + others + started(9, '/signs', flag)), 'a').name).toBe(
      'signs',
    )
})

test('declared ports may be ranges', () => {
  expect(declaredIn('declared 7331\ndeclared \ndeclared 8000-8002\n')).toEqual([7331, 8000, 8001, 8002])
})

test.each([
  ['no docker', 'docker none\n', /Docker is not installed on the host/],
  ['podman', 'docker podman version 5.4.0\n', /podman's/],
  [
    'a Docker that does not answer',
    'docker Docker version 28\nsilent permission denied\n',
    /permission denied/,
  ],
  ['a Swarm', engine('active'), /Docker Swarm/],
  ['a Docker without root', engine('inactive', '["name=rootless"]'), /runs rootless/],
])('%s is refused by name', (_what, text, says) => {
  expect(() => containersIn(text)).toThrow(says)
})

test.each([
  ['nothing that runs a node', engine(), /no running container runs a node/],
  [
    'two of them',
    engine() + node(7) + node(8, { name: '/old' }),
    /2 containers may run a sequencer: chain-sequencer-1, old/,
  ],
  ['one that Compose did not make', engine() + node(7, { labels: null }), /was not made by Docker Compose/],
  ['one of another user', engine() + node(7, { user: '1000' }), /runs as the user 1000/],
])('%s gives one sentence', (_what, text, says) => {
  expect(() => sequencerAmong(containersIn(text), 'a')).toThrow(says)
})
