import { reads, script } from '../../base/command.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { kept, unitPath } from '../../host/systemd/unit-files.ts'
import { type Finding, warns } from '../../step/finding.ts'
import { runOk } from '../../step/run-command.ts'
import type { CommonContext, Host } from '../../step/step.ts'

/** A member's unit, and the one that it had as the sequencer, where everybody on the host can read a secret in it. */
export async function openUnitFindings(context: CommonContext, host: Host): Promise<Finding[]> {
  const { spec } = host
  const paths = [unitPath(spec), kept(spec).unit]
  const read = script(
    `for path in "$@"; do
  if [ -f "$path" ] && [ "$(stat -L -c %a -- "$path")" = 644 ]; then base64 -w 0 -- "$path"; fi
  echo .
done`,
    ...paths,
  )
  const said = await runOk(
    context,
    host,
    reads('read the units that everybody can read', read, { sensitive: true }),
  )
  const texts = said.split('\n').map((line) => Buffer.from(line.slice(0, -1), 'base64').toString('utf8'))
  return paths
    .filter((_, i) => unitMode(texts[i] ?? '') === 0o600)
    .map((path) => ({
      ...warns(
        'unit-secret-readable',
        spec.name,
        `${path} holds a secret, and everybody on the host can read it`,
        'a DA token lets its holder spend the funds of the account',
        `chmod 600 ${path}`,
        'its mode is 644',
      ),
      fix: { commands: [['chmod', '600', path]], undo: `chmod 644 ${path}` },
    }))
}
