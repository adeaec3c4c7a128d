/** The phases that wake accounts. {@link Accounts} checks their states and sequences. */

import type { ProcessCluster } from '../../test/support/process-cluster.ts';
import { randomBelow } from '../../test/support/random.mjs';
import { secondsSince } from '../support/bulk-send.ts';
import { percentile } from '../support/statistics.ts';
import { type Accounts, TIMEOUT_MILLISECONDS } from './accounts.ts';

const WOKEN_AT_ONCE = 5_000;
/** More than the time that so many accounts need to wake. */
const WAKE_SECONDS = 20;

/** Returns a function that draws random accounts. It gives no account twice. */
export function randomAccounts(count: number): (length: number) => number[] {
  const drawn = new Set<number>();
  const drawOne = (): number => {
    for (;;) {
      const number = randomBelow(count);
      if (drawn.has(number)) continue;
      drawn.add(number);
      return number;
    }
  };
  return (length) => Array.from({ length }, drawOne);
}

/** Sends two messages to each of these sleeping accounts. The first one wakes it. */
export async function measureLatency(accounts: Accounts, numbers: readonly number[]): Promise<void> {
  const [asleep, awake] = [new Float64Array(numbers.length), new Float64Array(numbers.length)];
  for (const [at, number] of numbers.entries()) {
    asleep[at] = await accounts.timeOne(number);
    awake[at] = await accounts.timeOne(number);
  }
  const end = accounts.shape.hasSteps ? 'committed step' : 'receipt';
  for (const percent of [50, 99]) {
    const [slow, quick] = [percentile(asleep, percent), percentile(awake, percent)];
    const times = `${slow.toFixed(1)} ms asleep, ${quick.toFixed(1)} ms awake`;
    console.log(
      `from send to ${end}, p${percent} of ${numbers.length}: ${times}, ratio ${(slow / quick).toFixed(2)}`,
    );
  }
}

/** Nodes with many accounts can need longer than tests wait for a start. */
export async function startNodes(nodes: ProcessCluster): Promise<void> {
  for (const node of nodes.nodes) nodes.launch(node);
  await nodes.ready(TIMEOUT_MILLISECONDS);
}

/** Kills all nodes, and measures the time until these accounts work again. */
export async function restart(accounts: Accounts, numbers: readonly number[]): Promise<void> {
  await accounts.nodes.killAll();
  const start = performance.now();
  await startNodes(accounts.nodes);
  const led = secondsSince(start).toFixed(1);
  await accounts.send(numbers.length, (at) => numbers[at] ?? 0);
  const woken = secondsSince(start).toFixed(1);
  console.log(
    `after a kill of all nodes: leaders after ${led} s, ${numbers.length} accounts awake after ${woken} s`,
  );
}

/** `makeRoom` resolves when nothing else will happen for so many seconds. */
export async function wake(
  accounts: Accounts,
  numbers: readonly number[],
  makeRoom: (seconds: number) => Promise<void>,
): Promise<void> {
  const problems = accounts.problems.length;
  let seconds = 0;
  for (let first = 0; first < numbers.length; first += WOKEN_AT_ONCE) {
    await makeRoom(WAKE_SECONDS);
    const start = performance.now();
    await accounts.send(Math.min(WOKEN_AT_ONCE, numbers.length - first), (at) => numbers[first + at] ?? 0);
    seconds += secondsSince(start);
  }
  const verdict = accounts.problems.length === problems ? 'all are right' : 'some are WRONG';
  console.log(
    `${numbers.length} random accounts woke at ${Math.round(numbers.length / seconds)} a second; ${verdict}`,
  );
}
