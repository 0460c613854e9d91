// Docker ends cleanly on the leader's host, in each way that an operator or a package has.

import { setTimeout as sleep } from 'node:timers/promises'
import { chainOf, headOf, includesHead, leaderOf, makesBlocks } from '../../site/blocks.ts'
import { invocationOn, runOnHost, until } from '../../site/site.ts'
import { type Outcome, type Scene, tell, types } from './scene.ts'

const restart = 'systemctl restart docker'
const settings = '/etc/docker/daemon.json'
/** The file may also choose Docker's image store, so its other settings stay. */
const liveRestore = (isOn: boolean) =>
  `{ [ -s ${settings} ] || echo '{ "debug": false }' > ${settings}; } && sed -i 's/ "live-restore": [a-z]*,//; 1s/{/{ "live-restore": ${isOn},/' ${settings} && systemctl reload docker`

/** Each must hand over. */
const stops = [
  ...Array.from({ length: 5 }, () => restart),
  'systemctl stop docker.socket docker containerd && sleep 10 && ! systemctl is-active docker && systemctl start docker',
  `${liveRestore(true)} && ${restart} && ${liveRestore(false)}`,
]

/** The first stop is on node-1, whose client is the operator's own container. */
export async function stopDocker({ hosts, da }: Scene): Promise<Outcome> {
  if (da.ownNodes === undefined)
    throw new Error('this stage needs --da-nodes: the local DA forgets its blobs')
  if ((await leaderOf(hosts)) !== 'node-1')
    await types(hosts, [0], 'restart RUNBOOK --leader node-1', 'restart')
  const misses: string[] = []
  for (const command of stops) {
    await includesHead(hosts)
    const [leader, head, sinceMs] = [await leaderOf(hosts), await headOf(hosts), Date.now()]
    await runOnHost(hosts, leader, command)
    await makesBlocks(hosts)
    const backMs = Date.now() - sinceMs
    const said = await runOnHost(
      hosts,
      leader,
      `journalctl -t evha-guard --since @${Math.floor(sinceMs / 1_000)}`,
    )
    if (!said.stdout.includes('planned hand-over')) misses.push(`${leader} did not hand over at: ${command}`)
    const { timesMs } = await until('the blocks', () => chainOf(hosts, leader, head))
    const gapMs = Math.max(...timesMs.map((ms, k) => ms - (timesMs[k - 1] ?? ms)))
    tell('docker', { leader, command, gapMs, backMs })
  }
  // Containers outlive containerd, so the leader has no reason to leave.
  const leader = await leaderOf(hosts)
  const before = await invocationOn(hosts, leader)
  await runOnHost(hosts, leader, 'systemctl restart containerd')
  await sleep(10_000)
  await makesBlocks(hosts)
  if (before !== (await invocationOn(hosts, leader))) misses.push(`containerd's restart has ended ${leader}`)
  return { misses }
}
