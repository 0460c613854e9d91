import type { Witness } from '../site/witness.ts'

/** Prints what guards did without a fault, and lets the bench exit 1 then. */
export async function judgeGuards(witness: Witness): Promise<void> {
  const unexplained = await witness.unexplained().catch((thrown: unknown) => [String(thrown)])
  if (unexplained.length > 0) process.exitCode = 1
  for (const line of unexplained) process.stderr.write(`no fault explains this: ${line}\n`)
}
