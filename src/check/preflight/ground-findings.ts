import { unmeasuredFindings } from '../../host/measured.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding } from '../../step/finding.ts'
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
      blocks(
        'tool-missing',
        spec.name,
        `${tool} is missing`,
        'evha needs it on every host',
        `install the package that has ${tool}`,
        `command -v ${tool} finds nothing`,
      ),
    )
  for (const tool of survey.limitedTools)
    found.push(
      blocks(
        'tool-lacks-options',
        spec.name,
        `${tool} lacks options that evha needs`,
        'evha lists, copies or compares files with it',
        `install ${packages[tool] ?? 'GNU coreutils'}`,
        `${tool} refuses an option of its GNU version`,
      ),
    )
  if (!survey.missingTools.includes('tar') && !survey.gnuTar)
    found.push(
      blocks(
        'tar-not-gnu',
        spec.name,
        'tar is not GNU tar',
        'only GNU tar skips holes in files',
        'install GNU tar as tar',
        'tar --version does not say GNU tar',
      ),
    )
  const { systemdVersion = oldestSystemd } = survey
  if (systemdVersion < oldestSystemd)
    found.push(
      blocks(
        'systemd-old',
        spec.name,
        `its systemd is version ${systemdVersion}`,
        `evha needs ${oldestSystemd} or newer`,
        'upgrade its system, or use another host',
        `systemctl --version says ${systemdVersion}`,
      ),
    )
  return found
}
