/** Reads from the header of an append what its messages mean for the timers of handlers. */
import { STEP_HEADER } from '@seriatim/protocol';
import { PRODUCER, type Timer, type TimerOrigin } from '../../contracts/timers.ts';
import { skipMessages } from '../state/field-walk.ts';

/** A producer has set or cancelled a timer with this message. */
interface Changed {
  readonly type: 'changed';
  readonly sequence: number;
  readonly name: string;
}

/** A handler's timer has sent this message. No producer can make a message look like that. */
export interface Fired {
  readonly type: 'fired';
  readonly sequence: number;
  readonly name: string;
  /** Earlier releases wrote timers without one. */
  readonly origin: TimerOrigin | undefined;
  /** A copy of the message, with its tag and length. */
  readonly message: Buffer;
}

export type TimerEvent = Changed | Fired;

interface WholeRun {
  readonly sequence: number;
  readonly count: number;
  readonly data: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** The events of a run, in the order of their sequences. */
export function timerEventsOf(
  changes: readonly Timer[],
  run: WholeRun,
  hasNoProducer: boolean,
): TimerEvent[] {
  const isFiring = hasNoProducer && changes.length === run.count && changes.every(mayBeFiring);
  if (isFiring) return firedIn(changes, run);
  return changes.flatMap(({ name, origin }) =>
    origin?.subscription === PRODUCER ? { type: 'changed', sequence: origin.first, name } : [],
  );
}

const mayBeFiring = ({ due, fired, origin }: Timer): boolean =>
  fired !== undefined || (due === 0 && (origin === undefined || origin.last === 0));

function firedIn(changes: readonly Timer[], { sequence, data, start, end }: WholeRun): Fired[] {
  const events: Fired[] = [];
  let from = start;
  for (const [at, change] of changes.entries()) {
    const to = skipMessages(data, from, end, 1);
    const message = Buffer.from(data.buffer, data.byteOffset + from, to - from);
    from = to;
    const { name, origin } = change;
    const isOfHandler =
      origin === undefined ? message.includes(STEP_HEADER) : origin.subscription !== PRODUCER;
    if (!isOfHandler) continue;
    events.push({ type: 'fired', sequence: sequence + at, name, origin, message: Buffer.from(message) });
  }
  return events;
}
