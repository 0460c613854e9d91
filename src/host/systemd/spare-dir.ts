import { basename } from 'node:path/posix'
import type { NodeSpec } from '../../runbook/node-spec.ts'

type Place = Pick<NodeSpec, 'paths' | 'unit'>

/**
 * `systemctl revert` deletes UNIT.d, and so does a playbook that owns that directory. From version 240 on systemd also reads drop-ins from this one, where
 * a file counts unless UNIT.d has one of its name. So guard and fence keep their programs here, and a spare of their drop-ins.
 */
export const spareDir = ({ paths, unit }: Place) => `${paths.units}.attached/${unit}.d`

/** Releases up to 0.8.0 kept such a program in UNIT.d. */
export const formerPlace = ({ paths, unit }: Place, path: string) =>
  `${paths.units}/${unit}.d/${basename(path)}`
