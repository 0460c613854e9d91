import { unmeasuredFindings } from '../../host/measured.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { unmountedFindings } from './mounts.ts'
import type { Survey } from './survey.ts'

/** That of RHEL 8. `timedatectl show` came with it; everything else that evha uses is older. */
const oldestSystemd = 239

const packages: Readonly<Record<string, string>> = {
  find: 'GNU findutils',
  xargs: 'GNU findutils',
  cmp: 'GNU diffutils',
  fallocate: 'util-linux',
}

/** What a host needs before evha writes anything there: its tools and its volumes. */
export function groundFindings(spec: NodeSpec, survey: Survey): Finding[] {
  const found = [
    ...unmeasuredFindings(spec.name, survey.unmeasured),
    ...unmountedFindings(spec.name, survey.unmounted, survey.storeThere),
  ]
  for (const tool of survey.missingTools)
    found.push(
      blocks('tool-missing', spec.name, {
        what: `${tool} is missing`,
        why: 'evha needs it on every host',
        cure: `install the package that has ${tool}`,
        evidence: `command -v ${tool} finds nothing`,
      }),
    )
  for (const tool of survey.limitedTools)
    found.push(
      blocks('tool-lacks-options', spec.name, {
        what: `${tool} lacks options that evha needs`,
        why: 'evha lists, copies or compares files with it',
        cure: `install ${packages[tool] ?? 'GNU coreutils'}`,
        evidence: `${tool} refuses an option of its GNU version`,
      }),
    )
  if (!survey.missingTools.includes('tar') && !survey.gnuTar)
    found.push(
      blocks('tar-not-gnu', spec.name, {
        what: 'tar is not GNU tar',
        why: 'only GNU tar skips holes in files',
        cure: 'install GNU tar as tar',
        evidence: 'tar --version does not say GNU tar',
      }),
    )
  const { systemdVersion = oldestSystemd } = survey
  if (systemdVersion < oldestSystemd)
    found.push(
      blocks('systemd-old', spec.name, {
        what: `its systemd is version ${systemdVersion}`,
        why: `evha needs ${oldestSystemd} or newer`,
        cure: 'upgrade its system, or use another host',
        evidence: `systemctl --version says ${systemdVersion}`,
      }),
    )
  return found
}
