/**
 * What the benchmark tells the program of a client. The program gets the endpoints, separated by
 * commas, as its first argument. It reads each turn as one line of standard input, and answers with
 * one line: the number of messages that it has handled or stored. Any failure ends the program.
 */

export interface Turn {
  readonly action: 'consume' | 'produce';
  readonly topic: string;
  readonly subscription: string;
  /** Only for NATS: the index of the endpoint to use. */
  readonly leader: number;
  readonly messages: number;
  /** After this time, the program stops early. */
  readonly seconds: number;
  /** The handlers of a worker, or the pending sends of a producer. */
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
  const [action, topic = '', subscription = '', ...numbers] = line.split(' ');
  if (action !== 'consume' && action !== 'produce') throw new Error(`This is not a turn: ${line}`);
  const [leader = 0, messages = 0, seconds = 0, concurrency = 0, groups = 0, bytes = 0] = numbers.map(Number);
  return { action, topic, subscription, leader, messages, seconds, concurrency, groups, bytes };
}
