// A sequencer in Docker Compose goes to a cluster of containers, and back. node-2 has containerd's image store, node-3 the classic one.

import { spawnSync } from 'node:child_process'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { loadRunbook } from '../../src/runbook/load.ts'
import { recipe } from '../documented.ts'
import { writes } from '../fixes.ts'
import {
  attach,
  detach,
  expectConfined,
  inProject,
  stack,
  startTimes,
  writeRunbook,
} from '../hosts/compose-stack.ts'
import { addressOf, type Hosts } from '../hosts/hosts.ts'
import { build, choicesIn, expectRelease, release, tag, withRegistry } from '../hosts/registry.ts'
import { unnoticed, withRoute } from '../hosts/users.ts'
import { leaderOf, makesBlocks } from '../site/blocks.ts'
import { journey } from '../site/journey.ts'
import { expectExit, goesAlone, killedAfter, migrates, toFinishGate } from '../site/operator.ts'
import { onHosts } from '../site/set-ups.ts'
import { confirm, onAll, runOnHost } from '../site/site.ts'

const containersOn = async (hosts: Hosts, host: string) =>
  (await runOnHost(hosts, host, 'docker ps --format "{{.Names}}" --filter name=ev-node')).stdout.split('\n')

/** A Docker whose first copy out of a container breaks off. */
const brokenCopy = `#!/bin/sh
case " $* " in *' cp -a '*) rm "$0"; echo 'unexpected EOF' >&2; exit 1 ;; esac
PATH=/usr/local/bin:/usr/bin exec docker "$@"
`

/** Replaces the file, as an update does. A restart of Docker is another matter, and Debian exempts it. */
const newLibc = `libc=$(echo /usr/lib/*/libc.so.6); cp -p $libc $libc.new && mv $libc.new $libc
needrestart -r a -l 2>&1`

const three = onHosts(3, { compose: true })

const today = onHosts(3, { compose: true, today: true })

/** As where Docker came from its own archive, and sudo has the PATH of RHEL. */
const dockerOutsideSudo = `mv /usr/bin/docker /usr/local/bin/
sed -i 's|secure_path=.*|secure_path="/usr/sbin:/usr/bin:/sbin:/bin"|' /etc/sudoers
! runuser -u ubuntu -- sudo sh -c 'command -v docker'`

journey('compose', { setUps: { compose: three, 'compose-v1': three, today } }, (stage, setUp) => {
  const compose = setUp === 'compose-v1' ? 'docker-compose' : 'docker compose'
  // A port that is not published gets a forwarder.
  const publishes = setUp === 'compose' ? '' : '/7676:7676/{p; s/7676/9090/g}'

  stage('a home in no volume is saved behind a gate, also after a copy that broke off', async (hosts) => {
    await withRegistry(hosts)
    if (setUp === 'today') await onAll(hosts, dockerOutsideSudo)
    await inProject(
      hosts,
      `docker compose down -v -t 1 && sed -i 's#node-data:/root/.testapp#node-data:/data#; s#command: start#& --kv-endpoint 0.0.0.0:9090#; ${publishes}' docker-compose.yml && docker compose up -d
      until docker logs ${stack.container} 2>&1 | grep -q 'produced block'; do sleep 1; done`,
    )
    const key = await inProject(hosts, `docker exec ${stack.container} cat /root/.testapp/config/signer.json`)
    const folder = () => inProject(hosts, 'ls; cat docker-compose.yml')
    const [before, saving] = [await folder(), ['--yes', ...confirm(hosts, 'save')]]
    expect(await attach(hosts, '--yes')).toMatchObject({
      code: 4,
      stdout: expect.stringContaining('--confirm save='),
    })
    await runOnHost(hosts, 'node-1', 'install /dev/stdin /usr/local/sbin/docker', brokenCopy)
    expect((await attach(hosts, ...saving)).stdout).toContain('unexpected EOF')
    expect(await folder()).toBe(before)
    // The log also has the blocks from before the stop, which may be less than a second ago.
    await inProject(
      hosts,
      `started=$(docker inspect --format '{{.State.StartedAt}}' ${stack.container})
      until docker logs --since "$started" ${stack.container} 2>&1 | grep -q 'produced block'; do sleep 1; done`,
    )
    await writeRunbook(hosts, ...saving)
    expect(await inProject(hosts, `cat ${loadRunbook(hosts.runbook).source.home}/config/signer.json`)).toBe(
      key,
    )
    await makesBlocks(hosts, 'node-1')
  })

  stage(
    'attach --undo gives the container back to Docker, and attach takes it again, without a stop',
    async (hosts) => {
      const started = await startTimes(hosts)
      const policy = () =>
        inProject(hosts, `docker inspect --format '{{.HostConfig.RestartPolicy.Name}}' ${stack.container}`)
      expect([await detach(hosts), await policy()]).toMatchObject([{ code: 0 }, 'always\n'])
      expect([await attach(hosts, '--yes'), await policy()]).toMatchObject([{ code: 0 }, 'no\n'])
      expect(await startTimes(hosts)).toBe(started)
      await makesBlocks(hosts, 'node-1')
    },
  )

  stage('Docker alone cannot start the sequencer; without the fence it can', async (hosts) => {
    await runOnHost(hosts, 'node-1', 'systemctl stop ev-node')
    for (const starter of [
      `docker start ${stack.container}`,
      `docker compose up -d --force-recreate --no-deps ${stack.service}`,
    ]) {
      await inProject(hosts, `! ${starter}`)
      await inProject(
        hosts,
        `ln -s ${loadRunbook(hosts.runbook).source.home} /run/ev-node.door && ${starter} && rm /run/ev-node.door && docker stop ${stack.container}`,
      )
    }
    await runOnHost(hosts, 'node-1', 'systemctl start ev-node')
    await makesBlocks(hosts, 'node-1')
  })

  stage('evha is killed in the window: the old container makes blocks again', async (hosts) => {
    if (setUp === 'compose-v1') await onAll(hosts, 'rm /usr/local/lib/docker/cli-plugins/docker-compose')
    await writes({ 'window.budgetSeconds': 120 })(hosts, '')
    await runOnHost(hosts, 'node-1', `echo '# older' >> ${loadRunbook(hosts.runbook).source.binary}`)
    expect(await withRoute(hosts)).toContain('launcher')
    const reached = await hosts.on('node-2', `timeout 5 bash -c ': < /dev/tcp/${addressOf('node-1')}/9090'`)
    expect(reached.code === 0, "another host reaches the application's port").toBe(publishes !== '')
    await killedAfter(hosts, 'warmPeers', 'migrate RUNBOOK', ...toFinishGate)
    await makesBlocks(hosts, 'node-1')
    expect(await containersOn(hosts, 'node-1')).toContain(stack.container)
  })

  stage(
    'another workstation adopts the run; the members are confined, and a habitual `up` fails',
    async (hosts) => {
      for (const file of readdirSync(hosts.stateDir))
        if (join(hosts.stateDir, file) !== hosts.runbook)
          rmSync(join(hosts.stateDir, file), { recursive: true })
      await migrates(hosts, 'adopt RUNBOOK', toFinishGate)
      for (const host of hosts.names) await expectConfined(hosts, host)
      await inProject(hosts, `! ${compose} up -d --no-deps ${stack.service}`)
    },
  )

  stage("Docker is stopped and started on the leader's host, and no user notices", async (hosts) => {
    // DA runs in the Docker of node-1, and would forget its blobs.
    while ((await leaderOf(hosts)) === 'node-1') {
      await runOnHost(hosts, 'node-1', 'systemctl restart ev-node')
      await makesBlocks(hosts)
    }
    const leader = await leaderOf(hosts)
    await unnoticed(hosts, async () => {
      // A member that starts again by itself would start Docker too.
      await runOnHost(
        hosts,
        leader,
        'systemctl stop docker && sleep 3 && ! systemctl is-active docker ev-node',
      )
      await runOnHost(hosts, leader, "journalctl -t evha-guard | grep -q 'planned hand-over'")
      await runOnHost(hosts, leader, 'systemctl start docker')
      await makesBlocks(hosts)
    })
  })

  if (setUp === 'today')
    stage('after a new libc needrestart restarts nothing of the cluster', async (hosts) => {
      const started = () =>
        onAll(hosts, "systemctl show --property=Id,InvocationID 'ev-node*.service' 'evha-*.service' | sort")
      const before = await started()
      expect(before[0]).toContain('ev-node-names')
      for (const said of await onAll(hosts, newLibc)) expect(said).toContain('systemctl restart')
      expect(await started()).toEqual(before)
    })

  stage(
    "a follower's own build and the registry's image have one name: the operator chooses",
    async (hosts) => {
      const digest = await release(hosts, 2)
      await runOnHost(
        hosts,
        'node-2',
        build("$(docker inspect --format '{{.Config.Image}}' ev-node-member)", 7, tag),
      )
      const ownId = async () =>
        (await runOnHost(hosts, 'node-2', `docker image inspect --format '{{.Id}}' ${tag}`)).stdout.trim()
      const built = await ownId()
      const asked = recipe('evha restart runbook.yaml --image example/ev-node:v2', {
        'example/ev-node:v2': tag,
      })
      const choices = choicesIn((await expectExit(hosts, 3, asked, 'restart')).stderr)
      expect(Object.keys(choices)).toEqual(['from the registry', 'from node-2'])
      await expectExit(hosts, 5, 'abort')
      const [own = [], pulled = []] = [choices['from node-2'], choices['from the registry']]

      if (setUp !== 'compose') {
        expect((await expectExit(hosts, 0, own, 'restart')).said).toContain(`from node-2, digest ${built}`)
        await expectRelease(hosts, 7)
      }

      const gate = (await expectExit(hosts, 4, pulled)).said
      expect(gate).toContain(`from the registry, digest ${digest}`)
      expect(gate).toContain('it stopped the new build from signing, on a throwaway cluster')
      expect(gate).not.toContain('DOWNGRADE')
      // Between the gate and the start, the name that evha has pinned moves to the other image.
      await runOnHost(
        hosts,
        'node-2',
        `docker tag ${tag} $(sed -n 's/^ *image: "\\(.*\\)"/\\1/p' /opt/ev-node/*.evha-new)`,
      )
      expect((await expectExit(hosts, 0, 'resume', 'restart')).said).not.toContain('the leader once')
      await expectRelease(hosts, 2)
      expect(await ownId()).toBe(built)
    },
  )

  // The operator's container has the old image, which may not read what the new one has written.
  stage('a rollback keeps that image: the sequencer runs in the spare container', async (hosts) => {
    const { run } = await goesAlone(hosts, 'rollback', 'rollback')
    expect((await expectExit(hosts, 0, `report ${run} --commands`)).said).toContain(
      'has an older image than the members',
    )
    await makesBlocks(hosts, 'node-1')
    expect(await containersOn(hosts, 'node-1')).not.toContain(stack.container)
    expect(await inProject(hosts, 'docker exec ev-node-member-single env')).toContain('RELEASE=2')
    expect(spawnSync('grep', ['-rlF', stack.passphrase, hosts.stateDir]).status).toBe(1)
  })

  stage(
    'the spare container ends with its unit, and starts after a prune and a moved folder',
    async (hosts) => {
      await runOnHost(hosts, 'node-1', 'systemctl kill --signal=SIGKILL ev-node; systemctl stop ev-node')
      expect(await containersOn(hosts, 'node-1')).not.toContain('ev-node-member-single')
      await runOnHost(
        hosts,
        'node-1',
        `docker system prune -f && mv ${stack.folder} ${stack.folder}.moved && systemctl start ev-node`,
      )
      await makesBlocks(hosts, 'node-1')
      // The kill may have cost the sequencer its DA marks, and the witness asks for finality next.
      await expectExit(hosts, 0, 'restart RUNBOOK', 'restart')
    },
  )
})
