import { reads, script } from '../../base/command.ts'
import { clientFiles } from '../../evm/install/plan.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { containerFiles, memberContainer } from '../../host/container/launcher.ts'
import { unitPath } from '../../host/systemd/unit-files.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** The units that evha has put beside a node: its execution client, ports of other containers, the old names. */
export async function helpersOn(context: CommonContext, host: Host): Promise<string[]> {
  const { spec } = host
  const list = script(
    `[ ! -e "$3" ] || sed -n 's/^unit //p' "$3"
for file in "$1"-reach-*.socket; do [ ! -e "$file" ] || echo "\${file##*/}"; done
names=\${1##*/}-names.service
[ -e "$2" ] || exit 0
if systemctl --quiet is-active "$names" || [ -n "$(docker ps --quiet --filter "name=$4")" ]; then echo "$names"; fi`,
    unitPath(spec).replace(/\.service$/, ''),
    containerFiles(containerDir(spec)).names,
    clientFiles(spec).mark,
    // The unit of the names starts a second after such a container.
    memberContainer(containerDir(spec)),
  )
  const printed = await runOk(context, host, reads('list the units beside the member', list))
  return printed.split('\n').filter(Boolean)
}

/** The same for a report, a sentence for each host. A host that does not answer is left out. */
export async function helpersLeft(context: CommonContext, hosts: readonly Host[]): Promise<string[]> {
  const all = await Promise.all(
    hosts.map(async (host) => {
      const helpers = (await orNull(context, () => helpersOn(context, host))) ?? []
      return helpers.length === 0 ? [] : [`${host.spec.name}: evha's units ${helpers.join(', ')}`]
    }),
  )
  return all.flat()
}
