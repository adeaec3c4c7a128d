/** A producer got the receipt of a message. All times here are milliseconds of one clock. */
export interface StoredAt {
  readonly group: string;
  readonly at: number;
}

/** A worker handled a message. */
export interface HandledMessage {
  /** The message's position among all that were sent. */
  readonly id: number;
  readonly attempt: number;
  readonly begun: number;
  readonly ended: number;
}

/** What workers did while they were replaced. */
export interface DeployReport {
  readonly stored: number;
  readonly handled: number;
  readonly handledTwice: number;
  readonly outOfOrder: number;
  /** Messages that came with an attempt above 1. */
  readonly failuresCounted: number;
  /** The longest time for which the first open message of a group waited for a worker. */
  readonly longestWait: number;
}

/** Compares what was handled with what was stored. `stored` is indexed by the message's id. */
export function checkDeploy(stored: readonly StoredAt[], handled: readonly HandledMessage[]): DeployReport {
  const ids = new Set<number>();
  const groups = new Map<string, HandledMessage>();
  let [outOfOrder, failuresCounted, longestWait] = [0, 0, 0];
  for (const message of [...handled].sort((a, b) => a.begun - b.begun)) {
    ids.add(message.id);
    const { group, at } = stored[message.id] as StoredAt;
    const before = groups.get(group);
    if (before !== undefined && (before.id > message.id || before.ended > message.begun)) outOfOrder++;
    if (message.attempt > 1) failuresCounted++;
    longestWait = Math.max(longestWait, message.begun - Math.max(at, before?.ended ?? 0));
    groups.set(group, message);
  }
  const handledTwice = handled.length - ids.size;
  return { stored: stored.length, handled: ids.size, handledTwice, outOfOrder, failuresCounted, longestWait };
}
