import { reads, script } from '../base/command.ts'
import { labelledLines } from '../host/labelled-lines.ts'
import { blocks, type Finding, warns } from '../step-kit/finding.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** What a host offers a proxy. */
export interface Haproxy {
  /** '' without one. */
  readonly path: string
  /** '' when it names none. */
  readonly version: string
  readonly lacksLua: boolean
  readonly hasIpv6: boolean
  readonly isSelinuxOn: boolean
}

export const inspectHaproxy = () =>
  reads(
    'look for HAProxy',
    script(`PATH=$PATH:/usr/sbin:/usr/local/sbin
if grep -q -s . /proc/net/if_inet6; then echo 'ipv6 yes'; fi
echo "selinux $(getenforce 2> /dev/null)"
echo "path $(command -v haproxy)"
haproxy -vv 2> /dev/null || :`),
  )

export function readHaproxy(printed: string): Haproxy {
  const value = labelledLines(printed)
  return {
    path: value('path'),
    version: /^HA-?Proxy version (\d+\.\d+\S*)/m.exec(printed)?.[1] ?? '',
    lacksLua: /^Feature list.* -LUA\b/m.test(printed),
    hasIpv6: value('ipv6') !== '',
    isSelinuxOn: value('selinux') === 'Enforcing',
  }
}

export const haproxyOn = async (context: CommonContext, host: Host): Promise<Haproxy> =>
  readHaproxy(await runOk(context, host, inspectHaproxy()))

const getHaproxy =
  'install the package haproxy, version 2.4 or later: apt-get install haproxy, or dnf install haproxy'

export const installHaproxy = script('. install-packages.sh\ninstall_packages haproxy')

/** What keeps that HAProxy from running evha's configuration. */
export function haproxyFindings(
  host: string,
  { path, version, lacksLua, isSelinuxOn }: Haproxy,
  forWallets = false,
): Finding[] {
  const why = 'the runbook names this host as a proxy'
  if (path === '')
    return [
      {
        ...blocks('haproxy-missing', host, {
          what: 'HAProxy is not installed',
          why,
          cure: getHaproxy,
          evidence: 'command -v haproxy',
        }),
        fix: { commands: [installHaproxy], undo: 'apt-get remove haproxy, or dnf remove haproxy' },
      },
    ]
  if (/^(1\.|2\.[0-3]\b)/.test(version))
    return [
      blocks('haproxy-old', host, {
        what: `its HAProxy is ${version}`,
        why,
        cure: getHaproxy,
        evidence: 'haproxy -vv',
      }),
    ]
  const found: Finding[] = []
  if (lacksLua)
    found.push(
      blocks('haproxy-without-lua', host, {
        what: 'its HAProxy is built without Lua',
        why: `the proxy of ${forWallets ? 'an EVM' : 'this'} chain is a Lua program`,
        cure: getHaproxy,
        evidence: 'haproxy -vv',
      }),
    )
  if (isSelinuxOn)
    found.push(
      warns('selinux-enforcing', host, {
        what: 'SELinux is enforcing',
        why: "its usual policy keeps HAProxy from evha's files and from the nodes' ports",
        cure: 'if `ausearch -m avc -ts recent` shows denials: semanage permissive -a haproxy_t',
        evidence: 'getenforce',
      }),
    )
  return found
}
