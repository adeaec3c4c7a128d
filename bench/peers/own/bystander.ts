import { setTimeout as sleep } from 'node:timers/promises';
import { percentile } from '../../support/statistics.ts';
import type { Latency } from '../clients/own-loads.ts';
import type { Client, Deployment } from './deployment.ts';

const TOPIC = 'other';
const WARM_UP_SECONDS = 15;
/** What the nodes and the client did before has ended after this time. */
const LEAD_IN_MILLISECONDS = 1_000;
/** A p99 needs enough samples, so a shorter phase is measured for this long. */
export const PHASE_MILLISECONDS_MIN = 4_000;

/** From and until when something lasted, in milliseconds since 1970. */
export type Phase = readonly [start: number, end: number];

/** A client in a process of its own, which times a light load on another topic. */
export class Bystander {
  readonly #client: Client;

  private constructor(client: Client) {
    this.#client = client;
  }

  static async start(deployment: Deployment, warmUpFactor: number): Promise<Bystander> {
    const client = await deployment.client();
    await client('create', { name: TOPIC });
    await client('warmUp', TOPIC, WARM_UP_SECONDS * warmUpFactor);
    return new Bystander(client);
  }

  /** Gives the p99 of a `quiet` phase, and then of each phase that `work` returns. */
  async watch<Name extends string>(
    work: () => Promise<Record<Name, Phase>>,
  ): Promise<{ phases: Record<Name, Phase>; p99: Record<Name | 'quiet', number> }> {
    await this.#client('beginSteady', TOPIC);
    await sleep(LEAD_IN_MILLISECONDS);
    const quiet = await timed(() => sleep(PHASE_MILLISECONDS_MIN));
    const phases = await work();
    const all = Object.entries<Phase>({ quiet, ...phases });
    const lastStart = Math.max(...all.map(([, [start]]) => start));
    await sleep(Math.max(0, lastStart + PHASE_MILLISECONDS_MIN - Date.now()));
    const latencies = await this.#client('endSteady');
    const figures = all.map(([name, phase]) => [name, p99During(phase, latencies)]);
    return { phases, p99: Object.fromEntries(figures) };
  }
}

/** Of the sends that were planned in a phase, or in its shortest allowed time. */
export function p99During([start, end]: Phase, latencies: readonly Latency[]): number {
  const until = Math.max(end, start + PHASE_MILLISECONDS_MIN);
  const within = latencies.filter(([plannedAt]) => plannedAt >= start && plannedAt < until);
  return percentile(
    within.map(([, milliseconds]) => milliseconds),
    99,
  );
}

export async function timed(work: () => Promise<unknown>): Promise<Phase> {
  const start = Date.now();
  await work();
  return [start, Date.now()];
}

export const millisecondsOf = ([start, end]: Phase): number => end - start;
