import { reads, script } from '../../base/command.ts'
import type { ReadCommand } from '../../host/systemd/started-node.ts'

export const findDockerOnly = (peers: readonly string[]) =>
  reads(
    "see which peers only Docker's network knows",
    script(
      `for peer in "$@"; do
  address=\${peer#/ip?/}
  case $(ip route get "\${address%%/*}" 2> /dev/null) in *' dev docker0 '* | *' dev br-'????????????' '*) echo "$peer" ;; esac
done`,
      ...peers,
    ),
  )

const askedMax = 100

/** Those of the multiaddresses that lie behind a bridge of Docker on this host, where no other host reaches them. */
export const dockerOnly = async (hear: ReadCommand, peers: readonly string[]): Promise<string[]> =>
  peers.length === 0 ? [] : (await hear(findDockerOnly(peers.slice(0, askedMax)))).split('\n').filter(Boolean)
