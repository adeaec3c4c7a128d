/** A partition with a consumer of steps, and callers that wait at its leader. */
import type { CallAnswer } from '@seriatim/protocol';
import type { MessagePlace } from '../../../../src/contracts/replies.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { batch } from '../../batches.ts';
import { receipt, type Setup } from '../../setup.ts';
import { pass, turn } from '../dispatch/subscribed.ts';
import { type Stepper, withSteps } from '../steps/stepper.ts';

export const ACTOR = { who: 'operator', why: 'a test' };
export const WINDOW_MILLISECONDS = 60_000;

export const withCalls = (config = {}, others = {}) =>
  withSteps(config, others, { idWindowMs: WINDOW_MILLISECONDS });

/** Stores messages with the id that a number above 0 stands for. Gives the place of the first. */
export async function send(setup: Setup, group: string, id = 0, count = 1): Promise<MessagePlace> {
  const ids = id === 0 ? undefined : Int32Array.of(id, 0, 0, 0, 0);
  const run = { ...batch([{ group, values: Array(count).fill(':x') }]), ids };
  const [answer] = await Promise.all([setup.partition.append(run, setup.clock.time + 1_000), turn(setup)]);
  const { firstOffset, firstSequence } = receipt(answer);
  return { group, routeEpoch: 1, offset: firstOffset[0] as number, sequence: firstSequence[0] as number };
}

/** Handles the oldest open messages in one step that has no state. Null: that one gets no reply. */
export function reply(holder: Stepper, ...values: (string | null)[]): void {
  const messages = holder.open.splice(0, values.length);
  const [first, last] = [messages[0], messages.at(-1)];
  const replies = messages.flatMap(({ sequence }, at) =>
    values[at] === null ? [] : { sequence, value: Buffer.from(values[at]) },
  );
  const effects = { stored: null, sends: [], timers: [], replies, problem: '' };
  const steps = [{ firstSequence: first.sequence, checksum: 0, ...effects }];
  const token = { tokenEpochs: [first.epoch], tokenCounters: [first.counter] };
  const row = { numbers: [++holder.rows], kinds: [0], sequences: [last.sequence], milliseconds: [0] };
  holder.attachment.settle({ rows: 1, ...row, ...token, reasons: [], steps });
}

/** Waits for one reply. `text` becomes that reply, an error code, or `lost`. */
export function wait(setup: Setup, message: MessagePlace, milliseconds = 30_000, subscription = 1) {
  const caller = { text: 'waits', message: '', reason: '', stepOutcome: '', cancel: () => {} };
  const answer = (_place: number, { reply: value, code, ...why }: CallAnswer): void => {
    Object.assign(caller, { text: code || Buffer.from(value).toString(), ...why });
  };
  const lost = (): void => void Object.assign(caller, { text: 'lost' });
  const question = { subscription: subscription as SubscriptionId, messages: [message], milliseconds };
  caller.cancel = setup.partition.awaitReplies(question, { answer, lost });
  return caller;
}

/** Lets the leader check the receipts, and then decide. */
export async function review(setup: Setup): Promise<void> {
  for (let round = 0; round < 3; round++) await pass(setup, 20);
}

/** What a caller has who asks now. */
export async function ask(setup: Setup, message: MessagePlace, subscription = 1) {
  const caller = wait(setup, message, 30_000, subscription);
  await review(setup);
  caller.cancel();
  return caller;
}

/** Lets time pass, with each of the leader's regular rounds. */
export async function passRounds(setup: Setup, milliseconds: number): Promise<void> {
  for (let left = milliseconds; left > 0; left -= 5_000) {
    await pass(setup, 5_000);
    await turn(setup);
  }
}
