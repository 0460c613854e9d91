// The commands that open a port for good, in the firewall that runs on a host.
import { isIP } from 'node:net'
import { reads, script } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { type Finding, warns } from '../../step-kit/finding.ts'
import { orNull, runCommand } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** Any other host gets the words for ufw. */
export async function runsFirewalld(context: CommonContext, host: Host): Promise<boolean> {
  const ask = reads('see whether firewalld runs', script('firewall-cmd --state'))
  return (await orNull(context, () => runCommand(context, host, ask)))?.stdout.trim() === 'running'
}

type Named = Pick<NodeSpec, 'name' | 'address'>

const richRule = (address: string, port: number) =>
  `--add-rich-rule='rule family=ipv${isIP(address)} source address=${address} port port=${port} protocol=tcp accept'`

/**
 * Continues a cure with the commands that open these ports of a host. `from` null means everybody. Empty for a host name,
 * because both firewalls take only IP addresses.
 */
export function withRule(
  to: Pick<Named, 'name'>,
  ports: readonly number[],
  from: readonly Named[] | null,
  isFirewalld = false,
): string {
  const addresses = from?.map(({ address }) => address)
  if (addresses?.some((address) => isIP(address) === 0)) return ''
  const all = [...new Set(ports)]
  if (!isFirewalld) {
    const rules = (addresses ?? ['any']).map(
      (one) => `ufw allow proto tcp from ${one} to any port ${all.join(',')}`,
    )
    return `; with ufw, on ${to.name}: ${rules.join(' && ')}`
  }
  const options = all.flatMap(
    (port) => addresses?.map((one) => richRule(one, port)) ?? `--add-port=${port}/tcp`,
  )
  // A reload would drop the rules that are not saved.
  const commands = ['', '--permanent '].map((when) => `firewall-cmd ${when}${options.join(' ')}`)
  return `; with firewalld, on ${to.name}: ${commands.join(' && ')}`
}

/** `unsaved` is what `unsaved_rules` has printed. */
export const unsavedFindings = (host: string, unsaved = ''): Finding[] =>
  unsaved === ''
    ? []
    : [
        warns('firewall-unsaved', host, {
          what: 'its firewall has rules that a reboot would remove',
          why: 'a member whose ports are closed after a reboot stays out of the cluster',
          cure: `on ${host}: firewall-cmd --runtime-to-permanent`,
          evidence: `firewall-cmd lists these only without --permanent: ${unsaved.slice(0, 400)}`,
        }),
      ]
