export { type DropIn, parseUnit, type Unit, unitList, unitValue } from './file.ts'
export {
  flagOverrides,
  homeOfStart,
  isNodeStart,
  isStartedAs,
  type NodeCommand,
  needsEnvironment,
  nodeCommand,
  passphraseFileIn,
} from './node-command.ts'
export { specifiersOf } from './surroundings.ts'
