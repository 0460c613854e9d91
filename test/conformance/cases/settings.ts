import { readdirSync } from 'node:fs'
import { parse } from 'yaml'
import { isObject } from '../../../src/evnode/json.ts'
import { singleFlags } from '../../lab/standin/place.ts'
import { until } from '../../lab/standin/until.ts'
import { aCase, type Case } from '../case.ts'
import type { Seen } from '../observation.ts'

/** Each flag with its type and its default. The node leaves out a default that is zero. */
function flagsIn(help: string): Record<string, string> {
  const lines = [...help.matchAll(/^ +--([\w.-]+)(?: (\w+))? {2,}(.*)$/gm)]
  return Object.fromEntries(
    lines.map(([, name = '', type = 'bool', text = '']) => {
      const usual = name === 'evnode.da.namespace' ? 'random' : /\(default ([^()]*)\)$/.exec(text)?.[1]
      return [name, usual === undefined ? type : `${type} = ${usual.replace('$HOME', '<user home>')}`]
    }),
  )
}

function dotted(value: unknown, key = ''): [string, Seen][] {
  if (!isObject(value)) return [[key, value as Seen]]
  return Object.entries(value).flatMap(([name, one]) => dotted(one, key === '' ? name : `${key}.${name}`))
}

/** Which settings the node has, and where it takes them from. */
export const settingCases: readonly Case[] = [
  aCase('flags of start', "a build's age, and the settings that members share", async (ground) =>
    flagsIn(ground.plain((await ground.run(['start', '--help'])).stdout)),
  ),
  aCase('keys of evnode.yaml', 'mergeConfig and readConfig', async (ground) => {
    const text = ground.file(await ground.newHome('node'), 'config', 'evnode.yaml')
    return Object.fromEntries(dotted(parse(ground.plain(text))))
  }),
  aCase('a setting from the environment', "the place of the store, and a member's unit", async (ground) => {
    const storeOf = async (name: string, ...flags: string[]) => {
      const place = await ground.place(await ground.newHome(name), name)
      const env = { testapp_DB_PATH: 'of-variable' }
      const node = ground.start(place.home, [...singleFlags(place), ...flags], { env })
      await until('an end or a block', () => !node.isUp || node.produced.length > 0 || undefined)
      if (!node.isUp) return `exit ${await node.ended()}`
      await node.kill()
      return readdirSync(place.home).filter((one) => one !== 'config')
    }
    return {
      besideFile: await storeOf('file'),
      besideFlag: await storeOf('flag', '--evnode.db_path', 'of-flag'),
    }
  }),
]
