/** The step whose outcome is a gate's evidence. */
export const weighs: Readonly<Record<string, string>> = {
  cutover: 'weighCutover',
  commit: 'weighCommit',
  finish: 'weighFinish',
  rollback: 'weighRollback',
  unseen: 'weighUnseen',
  bootstrap: 'weighBootstrap',
  restart: 'weighRestart',
  drill: 'weighDrill',
  repair: 'weighRepair',
  replace: 'weighReplace',
  recover: 'weighRecover',
}
