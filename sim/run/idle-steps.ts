import { writeAction } from '../scenario/index.ts'
import type { Action } from '../scenario/actions.ts'
import type { Scenario, Step } from '../scenario/scenario.ts'
import type { VirtualNode } from '../world/world.ts'

/** Requests and checks, which leave no note in the trace. */
const UNNOTED: ReadonlySet<Action['do']> = new Set(['set', 'delete', 'get', 'batch', 'cold-keys', 'check'])
const NEED_A_PROCESS: ReadonlySet<Action['do']> = new Set(['crash', 'stop', 'pause', 'edit', 'rezone', 'revoke'])

/** Why an action would do nothing to this node, or undefined if that is not evident. */
export function explainNoEffect(action: Action, { name, isUp, isGone }: VirtualNode): string | undefined {
  if (action.do === 'start') return isUp ? `${name} is running` : isGone ? `${name} is lost` : undefined
  if (NEED_A_PROCESS.has(action.do) && !isUp) return `${name} is not running`
  if ('factor' in action && action.factor === 1) return 'a factor of 1 changes nothing'
  return undefined
}

/** Keeps track of the steps that did nothing, so that no scenario passes for that reason. */
export class IdleStepTracker {
  readonly #executed = new Set<number>()
  readonly #noted = new Set<number>()
  readonly #reasons = new Map<number, () => string | undefined>()

  onExecuted(step: number): void {
    this.#executed.add(step)
  }

  /** The step has reported an effect. A reason given to `skip` outweighs that. */
  onNoted(step: number): void {
    this.#noted.add(step)
  }

  /** @param reason why the step has no effect. A function is asked at the end of the run, and may find none */
  skip(step: number, reason: string | (() => string | undefined)): void {
    this.#reasons.set(step, typeof reason === 'string' ? () => reason : reason)
  }

  /** One sentence for each step that did nothing, or for a scenario that has nothing to do. */
  explain({ steps, clients, probesEveryUs, store, longPauseUs }: Scenario): string[] {
    if (steps.length === 0 && [clients, probesEveryUs, store, longPauseUs].every((each) => each === undefined))
      return ['the scenario does nothing; give it steps or clients']
    return steps.flatMap((step) => {
      const reason = this.#explainStep(step)
      return reason === undefined ? [] : `step ${step.id} (${writeAction(step.action)}) ${reason}`
    })
  }

  #explainStep({ id, when, action }: Step): string | undefined {
    if (!this.#executed.has(id)) {
      if (when.kind === 'at') return 'never ran: the scenario ended before it'
      return `never ran: the event ${when.event} did not occur${when.nth > 1 ? ` ${when.nth} times` : ''}${when.delayUs > 0 ? ' in time' : ''}`
    }
    const reason = this.#reasons.get(id)?.()
    if (reason !== undefined) return `had no effect: ${reason}`
    const isOptional = UNNOTED.has(action.do) || (action.do === 'disk' && action.ifSpared)
    return isOptional || this.#noted.has(id) ? undefined : 'had no effect: it found nothing to act on'
  }
}
