import type { Witness } from '../site/witness.ts'
import { judgeGuards } from './judge-guards.ts'

/** Prints the witness's last verdict on a cluster, and lets the bench exit 1 on a bad one. */
export async function judgeFinality(witness: Witness): Promise<void> {
  const beganMs = Date.now()
  const wrong = await witness.notFinal().catch((thrown: unknown) => [String(thrown)])
  if (wrong.length > 0) process.exitCode = 1
  process.stderr.write(
    wrong.length > 0 ? `not final: ${wrong.join('; ')}\n` : `final after ${Date.now() - beganMs} ms\n`,
  )
  await judgeGuards(witness)
}
