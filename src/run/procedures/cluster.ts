import { type Advice, advice, cited } from '../../base/advice.ts'
import type { FoundCluster } from '../../cluster/found.ts'
import type { ProducerStatus } from '../procedure.ts'

/** The run leaves the cluster running, because it is not known yet which node signed twice. */
export const runsOn = (run: string): Advice =>
  advice`the nodes keep running, and evha does nothing more to them; read ${cited('report', { run })}, find out which node signed twice, and stop it`

/** A cluster at the run's last inspection. */
export const clusterProducer = ({ leader, head }: Pick<FoundCluster, 'leader' | 'head'>): ProducerStatus => ({
  by: 'cluster',
  node: leader === '' ? null : leader,
  height: head,
  says: `the cluster produces, block ${head}${leader === '' ? '' : `: ${leader} leads`}`,
})
