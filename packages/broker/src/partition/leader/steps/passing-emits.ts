/**
 * Lets the emits of other groups pass timer changes that their target refuses.
 *
 * A leader sends an emit with its first source only when the target has all sends before it. So the
 * refusal proves that no leader has sent the emits behind it that way, and they can change their
 * source. The change is committed before they go, so each later leader repeats them with it.
 */
import { type ErrorCode, RefusalError } from '@seriatim/protocol';
import type { EmitRun } from '../../../contracts/steps.ts';
import { isPassing } from '../../state/steps/forward-marks.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal, forCaller } from '../term/refusals.ts';
import type { LoadedOutbox } from './loaded-outbox.ts';
import type { SendCarrier } from './send-carrier.ts';
import type { QueuedSend, TargetQueue } from './target-queues.ts';

interface PassingOptions extends Pick<LeaderContext, 'emits' | 'term'> {
  readonly carrier: SendCarrier;
  readonly outbox: LoadedOutbox;
}

/** The sends of other groups behind the first send of a queue. Null: not all of them can pass. */
export function passingEmits(outbox: LoadedOutbox, { key, queue }: QueuedSend): QueuedSend[] | null {
  const others = queue.sends.filter((send) => send.key !== key);
  // Timer changes with another key come from another stay of the same group.
  const canPass = ({ isTimers, position }: QueuedSend): boolean =>
    !isTimers && position < outbox.windowEnd(queue.topic);
  return others.every(canPass) ? others : null;
}

/** Makes one attempt to store the first of these emits. Returns its error, or null. */
export async function sendPast(
  { carrier, emits, outbox, term }: PassingOptions,
  { group, topic }: TargetQueue,
  waiting: readonly QueuedSend[],
): Promise<ErrorCode | null> {
  await term.wait(carrier.letPass(waiting));
  const open = waiting.filter(({ isOpen }) => isOpen);
  const source = open[0]?.source;
  if (source === undefined) return null;
  if (!isPassing(source)) return 'NOT_COMMITTED';
  const sends: EmitRun['sends'][number][] = [];
  for (const send of open) {
    if (send.source !== source) break;
    const bytes = outbox.bytesOf(send) ?? (await term.wait(outbox.read(send)).catch(asRefusal));
    if (bytes instanceof RefusalError) return bytes.code;
    sends.push({ position: send.position, bytes });
  }
  const attempt = new Promise<number | ErrorCode>((resolve) => {
    const answer = (_run: EmitRun, result: number | ErrorCode): void => resolve(result);
    emits.write(
      { source, topic, runs: [{ source, group, isTimers: false, sends }] },
      { confirm: () => forCaller(term.confirm()), answer, refuseTimers: answer },
    );
  });
  const result = await term.wait(attempt);
  if (typeof result === 'string') return result;
  outbox.queues.close(
    open.slice(0, sends.length).filter(({ isOpen, position }) => isOpen && position <= result),
  );
  return null;
}
