import type { NodeSpec } from '../../runbook/node-spec.ts'
import { copiedDir } from './marks.ts'

/** Where a secret goes on a host: only `owner` reads it, and a mark lets evha remove it when the host leaves. */
export const secretCopy = (spec: NodeSpec, path: string, owner: string) =>
  ({ path, owner, mode: '600', mark: `${copiedDir(spec)}${path}` }) as const
