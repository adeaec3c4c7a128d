import type { DeliveredMessage } from '../../consumer/delivery.ts';
import { signalIn } from '../../consumer/wrapped-signals.ts';
import { isPostpone } from '../../contracts/postpone.ts';
import { reasonOf } from '../../contracts/reason.ts';
import { RejectMessage } from '../../contracts/reject-message.ts';
import { describeIssues } from '../json-value.ts';
import type { SchemaIssue } from '../standard-schema.ts';

/** How long a group waits after each exception of the schema. After the last wait, it is parked. */
const WAITS_MILLISECONDS = [1_000, 2_000, 4_000, 8_000, 16_000];
/** Beyond this many waiting groups, the oldest one begins its waits again. */
const GROUPS_MAX = 10_000;

/**
 * Stops the groups whose stored states the schema can't read. Their messages are not at fault, so
 * the poison policy must never get them. The methods settle the message, and then throw, so that
 * the consumer reports the cause.
 */
export class UnfitStates {
  /** How often in a row the schema has thrown, by group. */
  readonly #exceptions = new Map<string, number>();

  /** The state of this message's group fits. */
  fits({ group }: DeliveredMessage): void {
    if (this.#exceptions.size > 0) this.#exceptions.delete(group);
  }

  hasIssues(message: DeliveredMessage, issues: readonly SchemaIssue[]): never {
    this.#park(message, new RejectMessage(describeIssues(issues, 'the stored state')));
  }

  /** The cause might be an outage of something that the schema asks, so the group waits first. */
  threw(message: DeliveredMessage, error: unknown): never {
    const signal = signalIn(error);
    if (isPostpone(signal)) throw error;
    const reason = `the schema threw for the stored state: ${reasonOf(error)}`;
    const count = this.#exceptions.get(message.group) ?? 0;
    const wait = signal instanceof RejectMessage ? undefined : WAITS_MILLISECONDS[count];
    if (wait === undefined) this.#park(message, new RejectMessage(reason, { cause: error }));
    this.#exceptions.set(message.group, count + 1);
    if (this.#exceptions.size > GROUPS_MAX)
      this.#exceptions.delete(this.#exceptions.keys().next().value as string);
    message.postpone(wait, reason);
    throw error;
  }

  #park(message: DeliveredMessage, error: RejectMessage): never {
    this.#exceptions.delete(message.group);
    message.park(error.message);
    throw error;
  }
}
