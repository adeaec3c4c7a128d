/**
 * Random handlers that count their deadlines from their messages' times, and a model of what each
 * must get (G13). A handler is a pure function of its seed, its state and its message.
 */
import { Random } from '../simulation/random.ts';

export const TIMER_NAMES: readonly string[] = ['a', 'b', 'c'];
/** A timer's handler sets further timers up to this depth, so that each group comes to an end. */
const DEPTH_MAX = 2;
const DELAY_MILLISECONDS_MAX = 400;

/**
 * The value of a message or of a timer. `cancels`: the producer has cancelled this timer with it.
 */
export interface Event {
  readonly id: string;
  readonly depth: number;
  readonly cancels?: string;
}

export interface StoredEvent extends Event {
  readonly timestamp: number;
}

export interface Decision {
  /** It covers all that the handler has seen, in order. It is also the step's emit. */
  readonly state: string;
  /** In order. Without `at`, it is a cancel. */
  readonly timers: readonly { readonly name: string; readonly at?: number; readonly event: Event }[];
}

export function decide(seed: number, before: string, { id, depth, timestamp }: StoredEvent): Decision {
  const random = new Random(`${seed} ${before} ${id} ${timestamp}`);
  const timers = Array.from({ length: depth === DEPTH_MAX ? 0 : random.below(3) }, (_, at) => {
    const change = { name: random.pick(TIMER_NAMES), event: { id: `${id}.${at}`, depth: depth + 1 } };
    const delay = random.pick([-5, 0, random.below(20), random.below(DELAY_MILLISECONDS_MAX)]);
    return random.chance(0.25) ? change : { ...change, at: timestamp + delay };
  });
  return { state: `${id}:${random.below(1e9)}`, timers };
}

/** The states of a group, step by step, when all of its timers have fired. */
export function expectedStates(seed: number, messages: readonly StoredEvent[]): string[] {
  const states: string[] = [];
  let timers: (StoredEvent & { readonly name: string })[] = [];
  const handle = (event: StoredEvent): void => {
    const decision = decide(seed, states.at(-1) ?? '', event);
    states.push(decision.state);
    for (const { name, at, event: value } of decision.timers) {
      timers = timers.filter((one) => one.name !== name);
      if (at !== undefined) timers.push({ ...value, name, timestamp: at });
    }
    timers.sort((a, b) => a.timestamp - b.timestamp);
  };
  const fireUntil = (time: number): void => {
    for (let first = timers[0]; first !== undefined && first.timestamp <= time; first = timers[0]) {
      timers.shift();
      handle(first);
    }
  };
  for (const message of messages) {
    fireUntil(message.timestamp);
    timers = timers.filter(({ name }) => name !== message.cancels);
    handle(message);
  }
  fireUntil(Number.POSITIVE_INFINITY);
  return states;
}
