import type { Entry } from '@seriatim/raft';
import type { MessagePlace, StepOutcome } from '../../../contracts/replies.ts';
import { commandKind } from '../../state/command.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { COMMAND_REPLIED_STEPS } from '../../state/replies/reply-command.ts';
import { COMMAND_STEPS, decodeSteps } from '../../state/steps/step-command.ts';
import {
  ACTION_NAMES,
  COMMAND_GROUP_ACTION,
  COMMAND_POSITION,
  COMMAND_PROGRESS,
  decodePosition,
  decodeStanding,
  findRow,
  type Standing,
} from '../../state/subscription-command.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import { FLAG_DEAD_LETTERING, FLAG_TIMER_AHEAD } from '../../state/subscription-rows.ts';

/** `cancelled`: no step was committed, because a cancel has settled the message. */
export type TracedOutcome = StepOutcome | 'cancelled';

const OUTCOMES = {
  open: 'committed',
  'dead-lettering': 'unknown',
  passed: 'not-committed',
  cancelled: 'cancelled',
} as const;

export interface SettlementTraceOptions extends MessagePlace {
  readonly key: GroupKey;
  readonly applied: Pick<SubscriptionProgress, 'generation' | 'id' | 'start'>;
  /** False if the log has no rewind of the group, and no reset. */
  readonly mayReopen: boolean;
}

/**
 * Follows one message through the entries after its own. A step without effects may leave no row in
 * the log, but every other way to settle a message does.
 */
export class SettlementTrace {
  readonly #options: SettlementTraceOptions;
  /** `passed` and `cancelled`: it is settled without a step. */
  #phase: keyof typeof OUTCOMES;

  constructor(options: SettlementTraceOptions) {
    const { applied, offset } = options;
    this.#options = options;
    this.#phase = applied.generation === 1 && offset < applied.start ? 'passed' : 'open';
  }

  /** Valid if the message is settled after the last entry that the trace has taken. */
  get outcomeAtEnd(): TracedOutcome {
    return OUTCOMES[this.#phase];
  }

  /** Null: the outcome depends on later entries. */
  take({ data, type }: Entry): TracedOutcome | null {
    const { generation, id } = this.#options.applied;
    if (type !== 'command') return null;
    switch (commandKind(data)) {
      case COMMAND_POSITION:
        // A reset does not record where the group stood.
        return generation > 1 && decodePosition(data).subscription === id ? 'unknown' : null;
      case COMMAND_PROGRESS:
      case COMMAND_GROUP_ACTION:
        return this.#takeStanding(decodeStanding(data));
      case COMMAND_STEPS:
      case COMMAND_REPLIED_STEPS:
        return this.#takeStanding(decodeStanding(decodeSteps(data).inner));
      default:
        return null;
    }
  }

  #takeStanding(standing: Standing): TracedOutcome | null {
    const { applied, key, mayReopen, routeEpoch, sequence } = this.#options;
    const { action, head } = standing;
    const row = head.subscription === applied.id ? findRow(standing, key) : null;
    if (row === null) return null;
    // The sequences of two epochs can't be compared.
    if (row.routeEpoch !== routeEpoch) return 'unknown';
    const name = action && ACTION_NAMES[action.action];
    if (this.#phase === 'passed' || this.#phase === 'cancelled') {
      if (name === 'rewind' && row.settled < sequence) this.#phase = 'open';
      return null;
    }
    // An operator's row can also be the first one to show an earlier settlement.
    const settledByItself = action === null ? row.settled : action.headBefore - 1;
    if (this.#phase === 'open' && settledByItself >= sequence) return 'committed';
    if (row.settled >= sequence) {
      this.#phase = name === 'cancel' && action && action.headBefore <= sequence ? 'cancelled' : 'passed';
      return mayReopen ? null : this.outcomeAtEnd;
    }
    const hasLetter = (row.flags & (FLAG_DEAD_LETTERING | FLAG_TIMER_AHEAD)) === FLAG_DEAD_LETTERING;
    this.#phase = hasLetter && row.settled + 1 === sequence ? 'dead-lettering' : 'open';
    return null;
  }
}
