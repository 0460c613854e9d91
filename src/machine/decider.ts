import { type AnyMachineSnapshot, type AnyStateMachine, createActor, type StateValue } from 'xstate'
import type { Failure } from '../base/errors.ts'
import type { MachineEvent, Meta, RunContext, RunInput, Tag } from './context.ts'
import { type Meaning, meaningOf, workOf } from './meaning.ts'
import { type Standing, standingIn } from './standing.ts'

/** The table of a procedure. */
export type RunMachine = AnyStateMachine

/** A run between two events, with the memory that all procedures share. */
export interface Snapshot extends Pick<AnyMachineSnapshot, 'value' | 'status' | 'tags' | 'machine'> {
  readonly context: RunContext
}

/** The end of a step, as an event for the machine. */
type StepEvent =
  | { readonly type: 'STEP_DONE'; readonly step: string; readonly output: unknown }
  | { readonly type: 'STEP_FAILED'; readonly step: string; readonly failure: Failure }

/** Every machine event that a journal may contain. */
export type RunEvent = MachineEvent | StepEvent

/** One state for the rest of evha. */
export interface StateView extends Meaning {
  /** `window.stop`, `gate.commit`, … */
  readonly path: string
  /** The state's sentence with the real names. */
  readonly says: string
  /** What runs meanwhile, and what follows when a machine is lost, with the real names. */
  readonly standing: Standing
  readonly tags: ReadonlySet<Tag>
  /** The step of the state, if any. */
  readonly work: string | null
  readonly final: boolean
  readonly context: RunContext
}

export function begin(input: RunInput, machine: RunMachine): Snapshot {
  return machine.getInitialSnapshot(scopeOf(machine), input) as Snapshot
}

/** The next snapshot. The function is pure, so replaying a journal's events gives the state of the run. */
export function advance(snapshot: Snapshot, event: RunEvent): Snapshot {
  const { machine } = snapshot
  return machine.transition(
    snapshot as AnyMachineSnapshot,
    asMachineEvent(event),
    scopeOf(machine),
  ) as Snapshot
}

type Scope = Parameters<RunMachine['transition']>[2]
const scopes = new WeakMap<RunMachine, Scope>()

/**
 * XState's own `initialTransition` and `transition` make this scope for each call, with a whole actor and its first
 * state. evha makes it once: the table has no timers, no system ids and no spawned actors, so a transition leaves
 * nothing behind for the next.
 */
function scopeOf(machine: RunMachine): Scope {
  const known = scopes.get(machine)
  if (known !== undefined) return known
  const self = createActor(machine, { input: { chain: '', source: '', nodes: 0 } })
  const nothing = () => undefined
  const scope: Scope = {
    self,
    id: '',
    sessionId: '',
    system: self.system,
    logger: nothing,
    defer: nothing,
    emit: nothing,
    stopChild: nothing,
    actionExecutor: nothing,
  }
  scopes.set(machine, scope)
  return scope
}

export function replay(from: Snapshot, events: readonly RunEvent[]): Snapshot {
  return events.reduce((snapshot, event) => advance(snapshot, event), from)
}

/** True when the event changes nothing, because the state has no edge for it or a condition refused. */
export function ignores(snapshot: Snapshot, event: RunEvent): boolean {
  return !(snapshot as AnyMachineSnapshot).can(asMachineEvent(event))
}

function asMachineEvent(event: RunEvent): MachineEvent {
  if (event.type === 'STEP_DONE')
    return { type: `xstate.done.actor.${event.step}`, output: event.output } as unknown as MachineEvent
  if (event.type === 'STEP_FAILED')
    return { type: `xstate.error.actor.${event.step}`, error: event.failure } as unknown as MachineEvent
  return event
}

const views = new WeakMap<Snapshot, StateView>()

/** A snapshot never changes, and its view is needed many times. */
export function viewOf(snapshot: Snapshot): StateView {
  const known = views.get(snapshot) ?? viewed(snapshot)
  views.set(snapshot, known)
  return known
}

function viewed(snapshot: Snapshot): StateView {
  const path = pathOf(snapshot.value)
  const node = (snapshot as AnyMachineSnapshot)._nodes.find((one) => one.path.join('.') === path)
  const meta = node?.meta as Meta | undefined
  return {
    path,
    ...meaningOf(path, meta),
    says: (meta?.says ?? path).replaceAll('{source}', snapshot.context.source),
    standing: standingIn(meta?.standing ?? 'unknown', snapshot.context.source),
    tags: snapshot.tags as ReadonlySet<Tag>,
    work: workOf(node),
    final: snapshot.status === 'done',
    context: snapshot.context,
  }
}

function pathOf(value: StateValue): string {
  if (typeof value === 'string') return value
  const [[parent, child] = ['', '']] = Object.entries(value)
  return `${parent}.${pathOf(child ?? '')}`
}
