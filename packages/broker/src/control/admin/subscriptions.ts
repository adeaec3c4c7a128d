/**
 * Changes the definitions of subscriptions for clients. Each change goes to the meta leader; the
 * client waits until every partition has it.
 */

import { RefusalError } from '@seriatim/protocol';
import type { TopicId } from '../../contracts/cluster.ts';
import type {
  ActionRecord,
  Actor,
  StartPosition,
  SubscriptionAdmin,
  SubscriptionChanges,
  SubscriptionId,
  SubscriptionSettings,
  SubscriptionView,
} from '../../contracts/subscription.ts';
import { actorFault, startFault, subscriptionFault } from '../../contracts/subscription-check.ts';
import type { MetaCommand } from '../../meta/execute.ts';
import {
  ALTERATIONS_LEVEL,
  type Stamp,
  SUBSCRIPTIONS_LEVEL,
  type SubscriptionOperation,
} from '../../meta/model.ts';
import { Waiters } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';
import { untilEveryNodeKnows } from '../feature-level.ts';

/** A command that begins an operation on a subscription. */
type Beginning = MetaCommand & { readonly type: SubscriptionOperation['kind'] };

type Context = Pick<ControlContext, 'clock' | 'state' | 'submitChecked' | 'token'>;

/**
 * The {@link SubscriptionAdmin} of a node. Every change may reject with the codes of
 * {@link MetaClient.submit}. Create, reset and delete also reject with DEADLINE, outcome unknown,
 * if the operation still runs at the deadline. Deadlines are monotonic milliseconds.
 */
export class MetaSubscriptionAdmin implements SubscriptionAdmin {
  readonly #context: Context;
  readonly #changes = new Waiters();

  constructor(context: Context) {
    this.#context = context;
    context.state.onChange(() => this.#changes.wake());
  }

  /**
   * Creates a subscription, or returns the existing one if it had the same start. Rejects with
   * INVALID_SUBSCRIPTION, SUBSCRIPTION_EXISTS, SUBSCRIPTION_NOT_READY (one of that name is being
   * deleted), UNKNOWN_TOPIC, OVERLOADED, NOT_READY (a node of the cluster does not know
   * subscriptions).
   */
  async create(
    topic: TopicId,
    name: string,
    settings: SubscriptionSettings,
    deadline: number,
  ): Promise<SubscriptionView> {
    refuseFault(subscriptionFault(name, settings));
    await this.#untilKnown('subscriptions', SUBSCRIPTIONS_LEVEL, deadline);
    return this.#untilThere(
      { type: 'createSubscription', topic, name, settings, ...this.#stamp() },
      name,
      deadline,
    );
  }

  /** Rejects with INVALID_SUBSCRIPTION, UNKNOWN_SUBSCRIPTION, NOT_READY (a node is too old). */
  async alter(
    subscription: SubscriptionId,
    settings: SubscriptionChanges,
    actor: Actor,
    deadline: number,
  ): Promise<void> {
    refuseActor(actor);
    await this.#untilKnown('subscriptions whose settings change', ALTERATIONS_LEVEL, deadline);
    const { who, why } = actor;
    const time = this.#context.clock.wallTime();
    await this.#context.submitChecked(
      { type: 'alterSubscription', subscription, settings, who, why, time },
      deadline,
    );
  }

  /** Rejects with INVALID_SUBSCRIPTION, UNKNOWN_SUBSCRIPTION, SUBSCRIPTION_NOT_READY. */
  async reset(
    subscription: SubscriptionId,
    start: StartPosition,
    actor: Actor,
    deadline: number,
  ): Promise<SubscriptionView> {
    refuseFault(startFault(start));
    refuseActor(actor);
    const { name, generation } = this.#known(subscription);
    const { who, why } = actor;
    return this.#untilThere(
      { type: 'resetSubscription', subscription, generation, start, who, why, ...this.#stamp() },
      name,
      deadline,
    );
  }

  /** Rejects with UNKNOWN_SUBSCRIPTION, SUBSCRIPTION_NOT_READY. */
  async delete(subscription: SubscriptionId, actor: Actor, deadline: number): Promise<void> {
    refuseActor(actor);
    const { name } = this.#known(subscription);
    const { who, why } = actor;
    await this.#untilEnded(
      { type: 'deleteSubscription', subscription, who, why, ...this.#stamp() },
      name,
      deadline,
    );
  }

  /** Resolves when this node has applied the change. Rejects with UNKNOWN_SUBSCRIPTION. */
  async pause(subscription: SubscriptionId, paused: boolean, actor: Actor, deadline: number): Promise<void> {
    refuseActor(actor);
    const { who, why } = actor;
    const time = this.#context.clock.wallTime();
    await this.#context.submitChecked(
      { type: 'pauseSubscription', subscription, paused, who, why, time },
      deadline,
    );
  }

  /** The actions that this node knows of; none if the subscription does not exist. */
  actions(subscription: SubscriptionId, limit: number): readonly ActionRecord[] {
    const kept = this.#context.state.subscriptionActions(subscription);
    return kept.slice(Math.max(0, kept.length - limit)).reverse();
  }

  #untilKnown(what: string, level: number, deadline: number): Promise<void> {
    const { clock, state: view } = this.#context;
    return untilEveryNodeKnows({ clock, view, changes: this.#changes }, what, level, deadline);
  }

  #stamp(): Stamp {
    return { token: this.#context.token(), time: this.#context.clock.wallTime() };
  }

  #known(subscription: SubscriptionId): SubscriptionView {
    const view = this.#context.state.subscriptionById(subscription);
    if (view !== undefined) return view;
    throw new RefusalError('UNKNOWN_SUBSCRIPTION', `subscription ${subscription} does not exist`);
  }

  async #untilThere(command: Beginning, name: string, deadline: number): Promise<SubscriptionView> {
    const id = await this.#untilEnded(command, name, deadline);
    const view = this.#context.state.subscriptionById(id);
    if (view !== undefined) return view;
    throw new RefusalError('UNKNOWN_SUBSCRIPTION', `subscription "${name}" was deleted meanwhile`);
  }

  /**
   * Submits a command that begins an operation. Resolves when the local state shows that the
   * operation has ended, or no longer knows it.
   */
  async #untilEnded(command: Beginning, name: string, deadline: number): Promise<SubscriptionId> {
    const { clock, state, submitChecked } = this.#context;
    const { operation, subscription } = await submitChecked(command, deadline);
    const hasEnded = (): true | undefined => state.operation(operation)?.state !== 'running' || undefined;
    await this.#changes.until(clock, deadline, hasEnded, () => {
      const message = `${command.type} of "${name}" goes on: not every partition has answered yet; look again`;
      return new RefusalError('DEADLINE', message, { outcome: 'unknown' });
    });
    return subscription;
  }
}

function refuseFault(fault: string | null): void {
  if (fault !== null) throw new RefusalError('INVALID_SUBSCRIPTION', fault);
}

function refuseActor(actor: Actor): void {
  const fault = actorFault(actor);
  if (fault !== null) throw new RefusalError('INVALID_REQUEST', fault);
}
