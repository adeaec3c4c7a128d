import { RefusalError } from '@seriatim/protocol';
import type { GroupAction, GroupActionResult, SubscriptionId } from '../../../src/contracts/subscription.ts';
import { encodePosition } from '../../../src/partition/state/subscription-command.ts';
import { message } from '../batches.ts';
import { type Setup, settle } from '../setup.ts';
import type { Oracle } from './model-oracle.ts';

const SUBSCRIPTION = 1 as SubscriptionId;
const ACTOR = { who: 'operator', why: 'model' };
/** No action of the model takes so long. */
const DEADLINE_MILLISECONDS = 1e9;

/**
 * An operator of the model: pauses, resumes, rewinds, cancels and resolves at any time, and tells
 * the oracle what may follow.
 */
export class ModelOperator {
  readonly #setup: Setup;
  readonly #oracle: Oracle;
  #generation = 1;

  constructor(setup: Setup, oracle: Oracle) {
    this.#setup = setup;
    this.#oracle = oracle;
  }

  /** Does something to a group; `choice` picks what. */
  act(group: string, choice: number): void {
    const last = this.#last(group);
    if (last === 0 || !this.#setup.shard.leads) return;
    const model = this.#oracle.group(group);
    switch (choice % 8) {
      case 0:
        this.#do(group, { type: 'pause', ...ACTOR }, (result) => {
          if (result !== null) model.paused = true;
        });
        return;
      case 1:
      case 2:
        this.resume(group);
        return;
      case 3:
      case 4: {
        const sequence = 1 + (choice % last);
        const done = this.#oracle.rewinds(group, sequence, last);
        this.#do(group, { type: 'rewind', sequence, ...ACTOR }, (result) => done(result !== null));
        return;
      }
      default:
        void this.#resolve(group, choice);
    }
  }

  resume(group: string): void {
    const model = this.#oracle.group(group);
    model.resuming++;
    this.#do(group, { type: 'resume', ...ACTOR }, (result) => {
      model.resuming--;
      if (result !== null) model.paused = false;
    });
  }

  /** Cancels the group's messages up to one that `choice` picks. */
  cancel(group: string, choice: number): void {
    const { partition, clock, shard } = this.#setup;
    const last = this.#last(group);
    if (last === 0 || !shard.leads) return;
    const stay = { group, routeEpoch: 1, upTo: 1 + (choice % last) };
    const subscription = { id: SUBSCRIPTION, generation: this.#generation };
    const done = this.#oracle.cancels(group, stay.upTo);
    partition.administration
      .cancelStay(subscription, stay, clock.time + DEADLINE_MILLISECONDS)
      .then(done, (error: unknown) => {
        done(null);
        if (!(error instanceof RefusalError)) this.#oracle.violate(`cancel of ${group}: ${String(error)}`);
      });
  }

  /** Starts the subscription from the beginning, after everything that was proposed before. */
  async reset(): Promise<void> {
    const { shard, definitions, clock } = this.#setup;
    if (!shard.leads) return;
    while (shard.committed < shard.log.length) {
      shard.commit();
      await settle();
    }
    // The oracle must hear the answers to earlier actions before it hears of the reset.
    await settle();
    const generation = ++this.#generation;
    definitions.change(SUBSCRIPTION, { generation });
    const start = { operation: 1, floor: 0, done: 0 };
    const position = {
      type: 'pin',
      time: clock.wall,
      subscription: SUBSCRIPTION,
      generation,
      ...start,
    } as const;
    shard.propose(encodePosition(position), () => {});
    shard.commit();
    this.#oracle.reset((group) => this.#last(group));
  }

  /**
   * Only of a group that is listed as parked: what is resolved is the head that the operator saw.
   */
  async #resolve(group: string, choice: number): Promise<void> {
    const { partition, clock } = this.#setup;
    const deadline = clock.time + DEADLINE_MILLISECONDS;
    const parked = await partition.administration.parked(SUBSCRIPTION, null, deadline).catch(() => []);
    const headSequence = parked.find((one) => one.group === group)?.headSequence ?? 0;
    if (headSequence === 0) return;
    const head = { headSequence, ...ACTOR };
    switch (choice % 4) {
      case 0: {
        const done = this.#oracle.skips(group, headSequence);
        this.#do(group, { type: 'skip', ...head }, (result) => done(result !== null));
        return;
      }
      case 1: {
        const done = this.#oracle.discards(group);
        this.#do(group, { type: 'discard', ...head }, (result) => {
          done(result === null ? 0 : this.#last(group) - result.waiting);
        });
        return;
      }
      case 2:
        this.#oracle.forgiven(group);
        this.#do(group, { type: 'retry', ...head }, () => {});
        return;
      default: {
        this.#oracle.forgiven(group);
        // Without tag and length.
        const replacement = message(group, ':replaced').subarray(2);
        this.#do(group, { type: 'replace', replacement, ...head }, () => {});
      }
    }
  }

  /** `then` gets null when it was refused, or is known not to be stored. */
  #do(group: string, action: GroupAction, then: (result: GroupActionResult | null) => void): void {
    const { partition, clock } = this.#setup;
    const deadline = clock.time + DEADLINE_MILLISECONDS;
    partition.administration.act(SUBSCRIPTION, group, action, deadline).then(
      (result) => {
        this.#oracle.operated++;
        then(result);
      },
      (error: unknown) => {
        then(null);
        if (!(error instanceof RefusalError))
          this.#oracle.violate(`${action.type} of ${group}: ${String(error)}`);
      },
    );
  }

  #last(group: string): number {
    return this.#setup.partition.group(group)?.lastSequence ?? 0;
  }
}
