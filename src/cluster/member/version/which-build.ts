import type { Unit } from '../../../evnode/unit/unit.ts'
import { holdsContainer } from '../../../host/container/contained.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { newBinary } from './swap.ts'

/** Where a host has a build of the node. One of the two is ''. */
export interface BuildPlace {
  readonly binary: string
  readonly image: string
}

/** run-apart.sh takes this word for the image of the member's container. */
const presentImage = 'present'

export const presentBuild = (spec: NodeSpec, unit: Unit): BuildPlace =>
  holdsContainer(unit) ? { binary: '', image: presentImage } : { binary: spec.binary, image: '' }

/** The build that a restart has installed beside the present one. `image` is the pinned name of `--image`. */
export const stagedBuild = (spec: NodeSpec, unit: Unit, image = ''): BuildPlace =>
  holdsContainer(unit) ? { binary: '', image } : { binary: newBinary(spec).next, image: '' }
