import { type Advice, advice, evha } from '../../base/advice.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { type ConfigProblem, configProblems } from '../../evnode/config/problems.ts'
import { dataDirName, homeFiles } from '../../evnode/home.ts'
import { immutableSuffix, valueLogSuffix } from '../../evnode/store/store.ts'
import {
  type Build,
  binaryProblem,
  isAtLeast,
  newerThanTested,
  txSignerSince,
  upgradeCure,
} from '../../evnode/version.ts'
import { lockDir } from '../../host/files/tree.ts'
import { listedFilesMax } from '../../host/listing/manifest.ts'
import { enableUnit, type UnitState } from '../../host/systemd/systemd.ts'
import { signerPath, unitPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding, warns } from '../../step-kit/finding.ts'
import { buildOf, type Survey } from './survey.ts'

/** What is wrong with the live sequencer. */
export function sourceFindings(
  spec: NodeSpec,
  survey: Survey,
  unit: UnitState,
  config: NodeConfig,
  isContained = false,
): Finding[] {
  const found: Finding[] = []
  if (unit.active !== 'active')
    found.push(
      blocks('sequencer-down', spec.name, {
        what: `${spec.unit} is ${unit.active || 'unknown to systemd'}`,
        why: 'a migration needs a running sequencer under systemd',
        cure: `systemctl status ${spec.unit} says why; if no other node makes the blocks: systemctl start ${spec.unit}; or correct its unit in the runbook: node.unit`,
        evidence: `systemctl show: ActiveState=${unit.active}, SubState=${unit.sub}, Result=${unit.result}`,
      }),
    )
  const { data } = homeFiles(spec.home)
  if (survey.dataFiles > listedFilesMax)
    found.push(
      blocks('too-many-files', spec.name, {
        what: `there are ${survey.dataFiles} files below ${data}`,
        why: `evha compares the files of all hosts, and can list ${listedFilesMax} of them`,
        cure: `if some belong to no database, such as backups, keep them in another directory. This lists all but the tables, also files that the node needs: find ${data} -type f ! -name '*.${immutableSuffix}' ! -name '*.${valueLogSuffix}'`,
        evidence: `du -s --inodes ${data}`,
      }),
    )
  for (const path of strayFiles(spec, unit))
    found.push(
      blocks('unit-file-shared', spec.name, {
        what: `${path} is part of ${spec.unit}`,
        why: `evha changes and restores only files in ${spec.paths.units} that belong to this unit alone`,
        cure: `cp ${path} ${path === unit.fragmentPath ? spec.paths.units : ownDropIns(spec)}/ && systemctl daemon-reload: systemd then uses the copy`,
        evidence: 'systemctl show: FragmentPath and DropInPaths',
      }),
    )
  if (unit.needsReload)
    found.push(
      blocks('unit-needs-reload', spec.name, {
        what: `a file of ${spec.unit} changed after systemd read it`,
        why: 'evha reloads systemd during the preparation, so the next start would differ from the last one',
        cure: `inspect the change: systemctl cat ${spec.unit}; then: systemctl daemon-reload`,
        evidence: 'systemctl show: NeedDaemonReload=yes',
      }),
    )
  if (unit.unitFileState !== 'enabled')
    found.push({
      ...warns('unit-disabled', spec.name, {
        what: `${spec.unit} is not enabled`,
        why: 'after a reboot of the host the chain would be down',
        cure: `systemctl enable ${spec.unit}`,
        evidence: `systemctl show: UnitFileState=${unit.unitFileState}`,
      }),
      ...(unit.unitFileState === 'disabled'
        ? {
            fix: {
              commands: [enableUnit(spec.unit).argv],
              undo: `systemctl disable ${spec.unit}`,
            },
          }
        : {}),
    })
  if (survey.signerIsMount)
    found.push(
      blocks('key-is-mount', spec.name, {
        what: `${signerPath(spec)} is a separate mount`,
        why: 'evha renames the key while the chain is down, so that no other process can sign; a mount cannot be renamed',
        cure: `mount the whole directory of the key instead of this one file; this shows the mount: findmnt ${signerPath(spec)}`,
        evidence: `/proc/self/mountinfo has ${signerPath(spec)}`,
      }),
    )
  if (!survey.storeThere)
    found.push(
      blocks('database-missing', spec.name, {
        what: `there is no database ${spec.db} below ${homeFiles(spec.home).data}`,
        why: 'evha must lock the same database that the node opens',
        cure: 'name it in the runbook: node.db',
        evidence: `there is no directory ${lockDir(spec)}`,
      }),
    )
  if (config.dbPath !== dataDirName)
    found.push(
      blocks('database-outside-home', spec.name, {
        what: `db_path is ${config.dbPath}`,
        why: 'evha copies only data below the home',
        cure: 'when the node is down for another reason, put its databases below HOME/data and set db_path to data',
        evidence: `db_path in ${homeFiles(spec.home).config} and the flags of ${spec.unit}`,
      }),
    )
  found.push(...versionFindings(spec, survey, upgradeCommand(isContained)))
  if (config.txSigner !== undefined && !isAtLeast(buildOf(survey), txSignerSince))
    found.push(
      blocks('node-setting', spec.name, {
        what: `da.tx_signer.enabled is true, and the node may be older than ${txSignerSince}`,
        why: "the guards could not heal such a node's finality, because they cannot sign a submission",
        cure: advice`${upgradeCure}; ${upgradeCommand(isContained)}`,
        evidence: `${spec.binary} version: ${survey.binaryVersion.slice(0, 80)}`,
      }),
    )
  const evidence = `${homeFiles(spec.home).config}, and the flags of ${spec.unit} above it`
  for (const problem of configProblems(config)) found.push(fromProblem(spec, problem, evidence))
  return found
}

export const upgradeCommand = (isContained: boolean): Advice =>
  isContained ? evha('restart', { image: 'NAME' }) : evha('restart', { binary: 'FILE' })

/** A binary that cannot be a member, or may not be able to. */
export function versionFindings(
  spec: NodeSpec,
  { binaryVersion, knownFlags }: Pick<Survey, 'binaryVersion' | 'knownFlags'>,
  upgrade: Advice = `install it as ${spec.binary}`,
): Finding[] {
  const problem = binaryProblem(binaryVersion, knownFlags)
  if (problem === null) return newerFindings(spec, { version: binaryVersion, knownFlags })
  const cure = problem.needsUpgrade ? advice`${problem.cure}; ${upgrade}` : problem.cure
  return [fromProblem(spec, { ...problem, cure }, `${spec.binary} version: ${binaryVersion.slice(0, 80)}`)]
}

export function newerFindings({ name }: NodeSpec, build: Build): Finding[] {
  const what = newerThanTested(build)
  if (what === null) return []
  return [
    warns('binary-untested', name, {
      what,
      why: "evha and its guard read the node's store, Raft log and messages, which a release may change",
      cure: 'update evha, if there is a newer one; otherwise try this build on staging hosts first',
      evidence: `its \`version\`: ${build.version.slice(0, 80)}`,
    }),
  ]
}

const ownDropIns = (spec: NodeSpec) => `${unitPath(spec)}.d`

/**
 * Such as a packaged unit below /usr/lib or drop-ins for all services. A copy of the same name in the unit's own place
 * overrides them.
 */
function strayFiles(spec: NodeSpec, unit: UnitState): readonly string[] {
  const isUnitStray = unit.fragmentPath !== '' && unit.fragmentPath !== unitPath(spec)
  return [
    ...(isUnitStray ? [unit.fragmentPath] : []),
    ...unit.dropIns.filter((path) => !path.startsWith(`${ownDropIns(spec)}/`)),
  ]
}

function fromProblem(spec: NodeSpec, problem: ConfigProblem, evidence: string): Finding {
  const level = problem.blocks ? blocks : warns
  return level('node-setting', spec.name, {
    what: problem.problem,
    why: problem.why,
    cure: problem.cure,
    evidence,
  })
}
