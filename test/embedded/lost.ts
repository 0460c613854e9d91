import { labControl } from '../../lab/control.ts'
import { does, type Lab } from './lab.ts'

export async function loses(lab: Lab, host: string): Promise<void> {
  await labControl(lab.stateDir, 'refuse-links', host)
  await does(lab, host, 'systemctl stop ev-node.service')
}

export async function comesBack(lab: Lab, host: string): Promise<void> {
  await labControl(lab.stateDir, 'accept-links', host)
  await does(lab, host, 'systemctl start ev-node.service')
}
