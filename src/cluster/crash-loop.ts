import { type Advice, advice, cited, commandsIn, onHost, thenResume } from '../base/advice.ts'
import { EvhaError } from '../base/errors.ts'
import { heightOf } from '../chain/head.ts'
import { lastClientError } from '../evm/client-log.ts'
import { effectiveConfig } from '../evnode/config/effective.ts'
import { concernsClient, explainError, passesByItself, staysAhead } from '../evnode/log/errors.ts'
import { lastFatalError } from '../evnode/log/logs.ts'
import { eventsIn, eventsOfUnit } from '../host/systemd/log.ts'
import { whyNotStarted } from '../host/systemd/start-failure.ts'
import { readNodeFiles } from '../host/systemd/started-node.ts'
import { isUp, type UnitState } from '../host/systemd/systemd.ts'
import { unitStateOn } from '../host/systemd/unit-state.ts'
import { orNull, stretched } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** A node that ends this often with one error does not come up by itself. */
const endsMax = 3

/** A healthy node is up before the first inspection, so a usual start costs no command. */
const [firstMs, everyMs] = [2_500, 700]

/** Why a node does not run, and what to do. */
export interface Cause {
  readonly what: string
  readonly cure: Advice
}

/** Heights, ports and hashes differ from start to start. */
export const kindOf = (error: string) => error.replace(/[\da-fx]*\d[\da-fx]*/gi, '')

/** The ends of one node's processes, as a wait meets them. */
export class Ends {
  readonly #context: CommonContext
  readonly #host: Host
  /** By invocation, oldest first; null while that process may run. */
  readonly #errors = new Map<string, string | null>()

  constructor(context: CommonContext, host: Host) {
    this.#context = context
    this.#host = host
  }

  get #known(): string[] {
    return [...this.#errors.values()].flatMap((error) => error || [])
  }

  /** '' before the first end. */
  get lastError(): string {
    return this.#known.at(-1) ?? ''
  }

  get isLoop(): boolean {
    const last = this.#known.slice(-endsMax)
    return (
      last.length === endsMax && new Set(last.map(kindOf)).size === 1 && !passesByItself.test(this.lastError)
    )
  }

  /** Returns true when the unit has no process now. */
  async inspect(): Promise<boolean> {
    const [context, host] = [this.#context, this.#host]
    const state = await unitStateOn(context, host)
    const isDown = !isUp(state) || state.sub === 'auto-restart'
    if (!this.#errors.has(state.invocation)) this.#errors.set(state.invocation, null)
    for (const [invocation, known] of this.#errors) {
      const isNewest = invocation === state.invocation
      if (known !== null || (isNewest && !isDown)) continue
      const logged = lastFatalError(await eventsIn(context, host, invocation, lastLines))
      this.#errors.set(invocation, logged || (isNewest ? await systemdsReason(context, host, state) : ''))
    }
    return isDown
  }

  /** A start that systemd refuses has no invocation. */
  noteRefusal(said: string): void {
    this.#errors.set(`refusal ${this.#errors.size}`, said)
  }

  /** No further try can help, so the run ends with it. */
  async failure(): Promise<EvhaError> {
    const { what, cure } = await causeOf(this.#context, this.#host, this.lastError)
    return new EvhaError({
      kind: 'failed',
      message: `${this.#host.spec.name}: the node has exited ${endsMax} times with the same error: ${what}`,
      changedAnything: 'yes',
      retryable: false,
      hint: commandsIn(cure).some(({ verb }) => verb === 'recover') ? cure : advice`${cure}; ${thenResume}`,
    })
  }
}

/** The node prints its usage after its error. */
const lastLines = 400

/** For a process that has logged no error; '' after a clean end. */
export async function systemdsReason(
  context: CommonContext,
  host: Host,
  { result, execMainStatus }: UnitState,
): Promise<string> {
  if (result === 'success') return ''
  return (
    await whyNotStarted(
      context,
      host,
      host.spec.unit,
      `its process exited with status ${execMainStatus} (${result})`,
    )
  ).why
}

/** A node's error with its meaning, with the last error of its execution client where that matters, and with the cure. */
export async function causeOf(context: CommonContext, host: Host, error: string): Promise<Cause> {
  const { name, unit } = host.spec
  const known = explainError(error)
  const usual = {
    what: `${error.slice(0, 400)}${known === undefined ? '' : ` (${known.cause})`}`,
    cure: known?.cure ?? advice`read its log ${onHost(name, `journalctl -u ${unit}`)}`,
  }
  if (!concernsClient.test(error)) return usual
  const files = await orNull(context, () => readNodeFiles(context, host))
  if (files === null) return usual
  const said = await orNull(context, () => lastClientError(context, host, files.unit))
  const more = said ? `; its execution client logs: ${said}` : ''
  const ahead = (await orNull(context, () => eventsOfUnit(context, host)))?.findLast(
    (event) => event.kind === 'clientAhead',
  )
  if (ahead === undefined || !staysAhead.test(error) || effectiveConfig(files).raft.enable)
    return { ...usual, what: usual.what + more }
  return {
    what: `${error.slice(0, 400)} (its execution client has block ${ahead.height}, and its store ends at ${ahead.target})${more}`,
    cure: advice`${cited('recover')} compares the store with DA and the full nodes, and rolls the execution client back. That may be a reorg: wallets may lose the receipts of the blocks above ${ahead.target}`,
  }
}

/** For each round of a wait: calls `inspect` now and then. */
export function nowAndThen(
  context: CommonContext,
  inspect: () => Promise<void>,
  afterMs = firstMs,
): () => Promise<void> {
  let dueMs = context.now() + afterMs
  return async () => {
    if (context.dryRun || context.now() < dueMs) return
    await inspect()
    dueMs = context.now() + everyMs
  }
}

/** A cluster needs longer to come up than a single node. Its guards cure some failures after three starts. */
const [clusterFirstMs, guardsCureMs] = [6_000, 20_000]

/**
 * For each round of a wait for members. Throws when so many end at each start that fewer than `needed` are left.
 * `whenDown` is called for each member that has no process.
 */
export function refusingLoops(
  context: CommonContext,
  members: readonly Host[],
  needed: number,
  whenDown?: (host: Host) => Promise<unknown>,
): () => Promise<void> {
  const beganMs = context.now()
  const all = members.map((host) => ({ host, ends: new Ends(context, host) }))
  const inspect = async () => {
    const looping = await Promise.all(
      all.map(({ host, ends }) =>
        orNull(context, async () => {
          if (!(await ends.inspect()))
            return ends.isLoop && (await heightOf(context, host)) === null ? ends : null
          await whenDown?.(host)
          return ends.isLoop ? ends : null
        }),
      ),
    )
    if (context.now() - beganMs < stretched(context, guardsCureMs)) return
    const [first, ...more] = looping.filter((one) => one !== null)
    if (first !== undefined && members.length - 1 - more.length < needed) throw await first.failure()
  }
  return nowAndThen(context, inspect, clusterFirstMs)
}
