// Which image a name gets. The journey `compose` asks real hosts of both stores, and a registry.
import { expect, test } from 'vitest'
import { chooseImages } from '../../../src/cluster/member/version/choose-images.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import type { AskedRestart } from '../../../src/steps/restart/facts.ts'
import { recording } from '../../remote/recording.ts'
import { nodeIn } from '../locally.ts'

const own = (content: string) => `own NAME-evha-${content} ${content} sha256:id-${content}\n`
const pulled = (content: string) => `registry NAME-evha-${content} ${content} sha256:${content}\n`
const refused = 'refused no route\n'

/** Each answer is that of one node, for any name. null stands for a host that fails. */
function chosen(answers: readonly (string | null)[], asked: AskedRestart = { image: 'n:v2' }, away = 0) {
  const nodes = answers.map((answer, k): Host => {
    const name = `node-${k + 1}`
    const remote = recording(name, ({ argv }) =>
      answer === null ? { exitCode: 1 } : { stdout: answer.replaceAll('NAME', argv.at(-1) ?? '') },
    )
    return { spec: { ...nodeIn('/d'), name }, remote }
  })
  const context = { nodes, signal: new AbortController().signal } as unknown as StepContext
  return chooseImages(context, asked, nodes.slice(nodes.length - away))
}

const commandsIn = (choosing: Promise<unknown>) =>
  choosing.then(
    () => [],
    ({ hint }: { hint: string }) => hint.match(/(?<=`)evha restart [^`]+/g),
  )

test("one content is taken, also by a host that cannot pull it, and the registry's digest is shown", async () => {
  expect((await chosen([refused, own('a') + pulled('a'), pulled('a')])).node).toMatchObject({
    image: 'n:v2-evha-a',
    on: 'node-2',
    origin: 'from the registry, digest sha256:a',
  })
})

test("without a registry a member's image is taken, and the gate says why", async () => {
  expect((await chosen([refused, refused, own('a') + refused])).node).toMatchObject({
    on: 'node-3',
    origin: 'from node-3, digest sha256:id-a; no registry gave an image: no route',
  })
  await expect(chosen([refused, refused])).rejects.toThrow('no host has n:v2, and none can pull it: no route')
})

test.each([
  ["a follower's build", [pulled('r'), own('a') + pulled('r')], ['n:v2@sha256:r', 'n:v2-evha-a']],
  [
    'a build on a host without the registry',
    [own('a') + refused, pulled('r')],
    ['n:v2@sha256:r', 'n:v2-evha-a'],
  ],
  ['two builds', [own('a') + refused, own('b') + refused], ['n:v2-evha-a', 'n:v2-evha-b']],
  ['a tag that moves between two pulls', [pulled('r'), pulled('s')], ['n:v2@sha256:r', 'n:v2@sha256:s']],
])('evha does not choose with %s', async (_, answers, names) => {
  expect(await commandsIn(chosen(answers))).toEqual(
    names.map((name) => `evha restart RUNBOOK --image ${name}`),
  )
})

test('a printed command decides both images, and keeps every other option', async () => {
  const commands = await commandsIn(
    chosen([own('a') + pulled('r')], {
      together: true,
      passphraseFile: '/my secret',
      image: 'n:v2',
      config: { 'log.level': 'warn' },
      client: { flags: ['ws', 'ws.api=eth,net'], image: 'c:v3', spec: { path: '/spec.json', sha256: 'ab' } },
    }),
  )
  expect(commands).toHaveLength(4)
  expect(commands?.[1]).toBe(
    "evha restart RUNBOOK --together --passphrase-file '/my secret' --image n:v2@sha256:r --config 'log.level=warn' --client-flag ws --client-flag 'ws.api=eth,net' --client-image c:v3-evha-a --client-spec /spec.json",
  )
})

test('a printed command leaves out the same members', async () => {
  const commands = await commandsIn(chosen([own('a') + pulled('r')], { image: 'n:v2', without: ['node-3'] }))
  expect(commands?.[0]).toBe('evha restart RUNBOOK --image n:v2@sha256:r --without node-3')
})

test('a member that does not answer might have another image; a future member may be away', async () => {
  await expect(chosen([pulled('r'), null])).rejects.toThrow('node-2')
  expect((await chosen([pulled('r'), null], { image: 'n:v2' }, 1)).node?.content).toBe('r')
})
