import { skewMaxMs } from '../../evnode/config/timing.ts'
import { homeFiles } from '../../evnode/home.ts'
import { beforeDir } from '../../host/files/before.ts'
import { disableUnit, isUp, type UnitState } from '../../host/systemd/systemd.ts'
import { configPath, unitPath } from '../../host/systemd/unit-files.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type RawFinding, warns, whereIdle } from '../../step-kit/finding.ts'
import { dataRoom, dataThere } from './data-findings.ts'
import { groundFindings } from './ground-findings.ts'
import type { Survey } from './survey.ts'

const sums = (here: string, source: string) =>
  `sha256 ${here.slice(0, 12)}… there, ${source === '' ? 'none' : `${source.slice(0, 12)}…`} on the source`

/** What can be wrong on any host, whatever its role. */
export function hostFindings(spec: NodeSpec, survey: Survey, skewMs: number): RawFinding[] {
  const found: RawFinding[] = groundFindings(spec, survey)
  if (!survey.passphraseThere)
    found.push(
      blocks('passphrase-missing', spec.name, {
        what: `the passphrase file ${spec.passphraseFile} is missing or empty`,
        why: 'the node cannot decrypt its key without it',
        cure: `copy the source's passphrase there, mode 0600, owned by the service user; or set copy.passphrase: true in the runbook`,
        evidence: `test -s ${spec.passphraseFile} fails`,
      }),
    )
  if (survey.raftDirThere)
    found.push(
      whereIdle(
        `check that nobody needs it, then: mv ${spec.raftDir} ${spec.raftDir}.before`,
        blocks('raft-directory-exists', spec.name, {
          what: `the Raft directory ${spec.raftDir} exists already`,
          why: 'a directory of another cluster contains its members and terms; evha makes a new one',
          cure: 'find out which cluster it belongs to, or name another directory in the runbook: raft.dir',
          evidence: `test -e ${spec.raftDir} holds`,
        }),
      ),
    )
  if (survey.badLink !== undefined)
    found.push(
      blocks('bad-link', spec.name, {
        what: survey.badLink,
        why: "evha follows a symbolic link in a store only if root made the link, or if the link's owner also owns its target",
        cure: 'mount its volume; or, if the link is right, give it to root: chown -h root LINK. In a container, use a mount in its place',
        evidence: `find ${homeFiles(spec.home).data} -type l -ls`,
      }),
    )
  if (Math.abs(skewMs) > skewMaxMs)
    found.push(
      blocks('clock-off', spec.name, {
        what: `its clock is ${Math.round(skewMs)} ms off the source's`,
        why: 'a leader whose clock is behind makes no block',
        cure: 'let NTP set the clock: timedatectl set-ntp true',
        evidence: '`date`, run on both hosts at once; accurate to one round trip',
      }),
    )
  return found
}

/** What is wrong with a peer, compared with the source. */
export function peerFindings(
  spec: NodeSpec,
  survey: Survey,
  unit: UnitState,
  source: Survey,
  runbook: LoadedRunbook,
  isEvm = false,
): RawFinding[] {
  const found: RawFinding[] = []
  if (isUp(unit))
    found.push(
      whereIdle(
        `systemctl disable --now ${spec.unit}`,
        blocks('unit-running', spec.name, {
          what: `${spec.unit} is already running`,
          why: 'a peer must not run before the cutover',
          cure: `find out why it runs there: systemctl status ${spec.unit}`,
          evidence: `systemctl show: ActiveState=${unit.active}, MainPID=${unit.mainPid}`,
        }),
      ),
    )
  else if (unit.unitFileState === 'enabled')
    found.push({
      ...whereIdle(
        `systemctl disable ${spec.unit}`,
        blocks('unit-enabled', spec.name, {
          what: `${spec.unit} is enabled`,
          why: 'a reboot would start it in the middle of the migration; evha enables it once the cluster makes blocks',
          cure: `find out what enabled it: systemctl status ${spec.unit}`,
          evidence: `systemctl show: ActiveState=${unit.active}, UnitFileState=${unit.unitFileState}`,
        }),
      ),
      fix: { commands: [disableUnit(spec.unit).argv], undo: `systemctl enable ${spec.unit}` },
    })
  const replaced = [
    ...(survey.unitThere ? [unitPath(spec)] : []),
    ...(survey.configThere ? [configPath(spec)] : []),
  ].filter((file) => !survey.leftBehind.includes(file))
  for (const file of replaced)
    found.push(
      warns('file-exists', spec.name, {
        what: `${file} exists already`,
        why: `evha replaces it; an abort or a rollback restores it from ${beforeDir(spec)}`,
        cure: 'nothing, if this host is meant to become a member',
        evidence: `test -e ${file} holds`,
      }),
    )
  found.push(...binaryFindings(spec, survey, source, runbook))
  found.push(...dataThere(spec, survey))
  if (survey.signerSha256 !== '' && survey.signerSha256 !== source.signerSha256)
    found.push(
      whereIdle(
        `check that nobody needs it, then: mv ${homeFiles(spec.home).signer} ${homeFiles(spec.home).signer}.before`,
        blocks('key-exists', spec.name, {
          what: 'it already has a signer.json',
          why: "all members sign with the source's key, and evha overwrites no key",
          cure: 'name another home for this node in the runbook: node.home',
          evidence: sums(survey.signerSha256, source.signerSha256),
        }),
      ),
    )
  if (survey.genesisSha256 !== '' && survey.genesisSha256 !== source.genesisSha256)
    found.push(
      whereIdle(
        `check that nobody needs it, then: mv ${homeFiles(spec.home).configDir} ${homeFiles(spec.home).configDir}.before`,
        blocks('genesis-of-other-chain', spec.name, {
          what: 'its genesis.json belongs to another chain',
          why: 'all members need the same genesis',
          cure: 'name another home for this node in the runbook: node.home',
          evidence: sums(survey.genesisSha256, source.genesisSha256),
        }),
      ),
    )
  found.push(...dataRoom(spec, survey, source, runbook, isEvm))
  return found
}

/** What is wrong with a member's binary, compared with the source's. */
export function binaryFindings(
  spec: NodeSpec,
  { binarySha256 }: Survey,
  source: Survey,
  runbook: LoadedRunbook,
): RawFinding[] {
  if (binarySha256 === '')
    return runbook.copy.binary
      ? []
      : [
          blocks('binary-missing', spec.name, {
            what: `${spec.binary} is missing`,
            why: 'every node must run the same binary',
            cure: 'copy it there, or set copy.binary: true in the runbook',
            evidence: `there is no file ${spec.binary}`,
          }),
        ]
  if (binarySha256 === source.binarySha256) return []
  return [
    blocks('binary-differs', spec.name, {
      what: `${spec.binary} differs from the binary on ${runbook.source.name}`,
      why: 'members of a cluster must run the same binary',
      cure: `copy the binary of ${runbook.source.name} there (sha256 ${source.binarySha256.slice(0, 12)}…)`,
      evidence: sums(binarySha256, source.binarySha256),
    }),
  ]
}

/** Two hosts with one node key would have one peer id and could not talk to each other. */
export function sharedNodeKeys(keys: Readonly<Record<string, string>>): RawFinding[] {
  const seen = new Map<string, string>()
  const found: RawFinding[] = []
  for (const [name, key] of Object.entries(keys)) {
    const other = key === '' ? undefined : seen.get(key)
    if (other !== undefined)
      found.push(
        whereIdle(
          `remove node_key.json on ${name}; evha makes a new one`,
          blocks('node-key-shared', name, {
            what: `it has the node key of ${other}`,
            why: 'two nodes with one peer id cannot talk to each other',
            cure: `give ${other} or ${name} a node key of its own`,
            evidence: `the public key in node_key.json is ${key.slice(0, 12)}… on both`,
          }),
        ),
      )
    else if (key !== '') seen.set(key, name)
  }
  return found
}
