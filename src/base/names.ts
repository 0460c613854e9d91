/**
 * The gates of the migration: irreversible or disruptive transitions, each approved by name. `unseen` only appears when
 * a rollback cannot see everything that it needs.
 */
export const gates = ['cutover', 'commit', 'rollback', 'finish', 'unseen'] as const
export type Gate = (typeof gates)[number]

/** The steps of the migration's states; `src/steps` has one step for each name. */
export const stepNames = [
  'check',
  'preparePeers',
  'copySigner',
  'seedData',
  'smoke',
  'weighCutover',
  'arm',
  'fence',
  'stopSource',
  'finalSync',
  'proveEqual',
  'warmPeers',
  'weighCommit',
  'decide',
  'readDecision',
  'startQuorum',
  'startRest',
  'verifyElection',
  'soak',
  'weighFinish',
  'finish',
  'stopWriters',
  'killCopies',
  'revokePermits',
  'stopRaft',
  'disarm',
  'returnDecision',
  'checkConfigs',
  'unfence',
  'startSource',
  'seeBlock',
  'tidy',
  'weighRollback',
  'stopAll',
  'forbidRaft',
  'rankStores',
  'restoreBest',
  'moveRaftDirs',
  'startSingle',
  'seeSingleBlock',
  'weighUnseen',
  'startAgain',
] as const
export type StepName = (typeof stepNames)[number]

/** The states of the decision file, which is on the source and is the one arbiter. */
export type Decision = 'open' | 'committed' | 'returned'

/** The parts of the time without a block, in order. States spend them, and the prediction consists of them. */
export const windowPartNames = [
  'block',
  'stop',
  'height',
  'sync',
  'proof',
  'warm',
  'decision',
  'replay',
  'produce',
] as const
export type WindowPart = (typeof windowPartNames)[number]

/** The points of a run at which an operator's own program may run; docs/automation.md explains them. */
export const hookNames = [
  'started',
  'prepared',
  'beforeCutover',
  'windowOpened',
  'chainStopped',
  'committed',
  'producing',
  'migrated',
  'finished',
  'returned',
  'aborted',
  'rolledBack',
  'needsHuman',
  'nodeLeaves',
  'nodeBack',
  'ended',
] as const
export type HookName = (typeof hookNames)[number]

/** The hooks that `evha watch` calls. They belong to no run. */
export const watchHookNames = ['leaderChanged', 'blockerFound', 'blockerGone'] as const
export type WatchHookName = (typeof watchHookNames)[number]
export const allHookNames = [...hookNames, ...watchHookNames] as const
export type AnyHookName = (typeof allHookNames)[number]

/** The key of the predicted downtime in a gate's evidence. Its parts follow it. Journals store it, so it stays. */
export const windowRow = 'downtime'
