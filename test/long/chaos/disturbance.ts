import type { Repetition } from '@seriatim/testkit';
import { pause } from '../../../scripts/lib/node-process.mjs';
import type { ConsumerFleet } from '../../support/consumer-fleet.ts';
import type { ProcessCluster } from '../../support/process-cluster.ts';
import type { TcpProxy } from '../../support/tcp-proxy.ts';

/** What a run disturbs, and what it notes meanwhile. */
export interface ChaosContext {
  readonly cluster: ProcessCluster;
  readonly fleets: readonly ConsumerFleet[];
  /** What the last node hears of the others comes through this. */
  readonly hearing: TcpProxy;
  readonly random: () => number;
  /** Rewinds and resets that succeeded. */
  readonly repetitions: Repetition[];
  /** How often each disturbance succeeded, and what else is worth counting. */
  readonly counts: Map<string, number>;
  readonly log: (line: string) => void;
}

/**
 * Something that happens to the cluster during a run. It brings back what it takes away, and fails
 * when the cluster is in no state for it.
 */
export interface Disturbance {
  readonly name: string;
  /** How often it happens, relative to the others. */
  readonly weight: number;
  readonly run: (context: ChaosContext) => Promise<void>;
}

/**
 * Lets one after the other happen: first each of the list, again if it fails, however long that
 * takes. Then at random by weight, until `end`. The pauses between them are one to three times
 * `pauseMilliseconds`.
 */
export async function disturb(
  list: readonly Disturbance[],
  pauseMilliseconds: number,
  end: number,
  context: ChaosContext,
): Promise<void> {
  const { random, log } = context;
  for (const { name, run } of sequence(list, end, context)) {
    await pause(pauseMilliseconds * (1 + 2 * random()));
    const started = performance.now();
    try {
      await run(context);
    } catch (error) {
      // Some need a leader to aim at, or a group that has not ended: the next one is tried.
      log(`${name}: ${error instanceof Error ? error.message : error}`);
      continue;
    }
    count(context, name);
    log(`${name}: ${((performance.now() - started) / 1_000).toFixed(1)} s`);
  }
}

export function count({ counts }: ChaosContext, what: string, more = 1): void {
  counts.set(what, (counts.get(what) ?? 0) + more);
}

/** One of the list at random. Fails when it is empty. */
export function oneOf<Item>(list: readonly Item[], random: () => number): Item {
  const item = list[Math.floor(random() * list.length)];
  if (item === undefined) throw new Error('nothing is there to choose from');
  return item;
}

/** A first attempt may meet a fault, and a rare disturbance may never be drawn again. */
const FIRST_ATTEMPTS_MAX = 5;

function* sequence(
  list: readonly Disturbance[],
  end: number,
  { counts, random }: ChaosContext,
): Generator<Disturbance> {
  for (const one of list) {
    for (let attempt = 0; attempt < FIRST_ATTEMPTS_MAX && !counts.has(one.name); attempt++) yield one;
  }
  const weighted = list.flatMap((one) => Array.from({ length: one.weight }, () => one));
  while (performance.now() < end) yield oneOf(weighted, random);
}
