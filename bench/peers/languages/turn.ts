/**
 * What the benchmark tells the program of a client. The program gets the endpoints, separated by
 * commas, as its last argument. It reads each turn as one line of standard input, and answers with
 * one line: the number of messages that it has handled or stored. Any failure ends the program.
 */

/**
 * `serve` starts a worker that stays, and answers 0. Its steps count in the state, and reply with
 * the count. `call` makes calls to the group `g0`. NATS has only the first two actions.
 */
const ACTIONS = ['consume', 'produce', 'produce-ids', 'serve', 'call'] as const;

export interface Turn {
  readonly action: (typeof ACTIONS)[number];
  readonly topic: string;
  readonly subscription: string;
  /** Only for NATS: the index of the endpoint to use. */
  readonly leader: number;
  readonly messages: number;
  /** After this time, the program stops early. NATS gets only whole seconds. */
  readonly seconds: number;
  /** The handlers of a worker, the callers, or the pending sends of a producer. */
  readonly concurrency: number;
  /** A producer sends to the groups `g0`, `g1` and so on, in turn. */
  readonly groups: number;
  readonly bytes: number;
}

/** The words of a line, in the order in which all programs read them. */
export function lineOf(turn: Turn): string {
  const { action, topic, subscription, leader, messages, seconds, concurrency, groups, bytes } = turn;
  return [action, topic, subscription, leader, messages, seconds, concurrency, groups, bytes].join(' ');
}

export function turnOf(line: string): Turn {
  const [word, topic = '', subscription = '', ...numbers] = line.split(' ');
  const action = ACTIONS.find((one) => one === word);
  if (action === undefined) throw new Error(`This is not a turn: ${line}`);
  const [leader = 0, messages = 0, seconds = 0, concurrency = 0, groups = 0, bytes = 0] = numbers.map(Number);
  return { action, topic, subscription, leader, messages, seconds, concurrency, groups, bytes };
}
