/**
 * Damages and deletes the indexes of sleeping groups, and kills nodes, while states change and
 * retention removes the old ones. Half of the states never change, so the leaders must copy them.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeriatimError } from '@seriatim/client';
import { Random } from '@seriatim/testkit';
import { until } from '../../../scripts/lib/node-process.mjs';
import { bytesIn, megabytes } from '../../support/image-watch.ts';
import { LARGE_STATE_BYTES, largeState, nameOf, SUBSCRIPTION } from '../ledger/steps/account.ts';
import { PATIENCE_MILLISECONDS, StepCluster } from '../ledger/steps/step-cluster.ts';
import type { IndexDamageReport } from './index-damage.ts';
import { damageIndex, deleteIndex, discardsOf } from './index-files.ts';

const TOPIC = 'accounts';
const PARTITIONS = 2;
const GROUPS = 1_000;
const CHANGING_GROUPS = GROUPS / 2;
const CHANGES_PER_ROUND = 4;
const SEGMENT_BYTES = 256 * 1024;
/** With small files and frequent checks, a minute has many rounds of retention. */
const SETTINGS = {
  retentionCheckMilliseconds: 500,
  storage: { segmentBytes: SEGMENT_BYTES, imageAfterBytes: 65_536 },
};
/** The journal has a limit of its own, which is far above all that this run writes. */
const FOLDERS = ['segments', 'images', 'group-index'];
/** Live states can keep twice their size in old segments. Their own size is left for the rest. */
const DATA_BYTES_MAX = 3 * GROUPS * LARGE_STATE_BYTES + 2 * PARTITIONS * SEGMENT_BYTES;
/** The run goes on until it has written so much that the bound can't hold without retention. */
const WRITTEN_BYTES_MIN = 3 * DATA_BYTES_MAX;

export interface StateDamageReport extends IndexDamageReport {
  /** The states that the steps wrote, and the data of the largest node after each round. */
  readonly written: string;
  readonly sizes: string;
}

/** Each round kills one node or all while states change, and then checks every state. */
export function runStateDamage(damagesMin: number, seed: number): Promise<StateDamageReport> {
  return StepCluster.run({ settings: SETTINGS }, (steps) =>
    new StateDamage(steps, new Random(`states ${seed}`)).run(damagesMin),
  );
}

class StateDamage {
  readonly #steps: StepCluster;
  readonly #random: Random;
  readonly #report = { damages: 0, kills: 0, messages: 0, problems: [] as string[] };
  /** The messages of each group. Its state counts its steps, so it must have the same number. */
  readonly #sequences = new Array<number>(GROUPS).fill(0);

  constructor(steps: StepCluster, random: Random) {
    this.#steps = steps;
    this.#random = random;
  }

  async run(damagesMin: number): Promise<StateDamageReport> {
    const { nodes } = this.#steps;
    const report = this.#report;
    const times = { retention: '1s', groupTtl: '100ms', cleanupInterval: '100ms' };
    await nodes.admin.topics.create({ name: TOPIC, partitions: PARTITIONS, compress: 1, ...times });
    await nodes.admin.subscriptions.create({ topic: TOPIC, name: SUBSCRIPTION, steps: true });
    this.#steps.startWorker('large', TOPIC);
    await this.#change(GROUPS);
    const sizes: number[] = [];
    const written = (): number => report.messages * LARGE_STATE_BYTES;
    while ((report.damages < damagesMin || written() < WRITTEN_BYTES_MIN) && report.problems.length === 0) {
      if (report.kills > 2 * damagesMin + 30) throw new Error('the nodes write no index');
      await Promise.all([this.#changeOften(), this.#killAndDamage()]);
      await this.#checkStates();
      sizes.push(this.#dataBytes());
    }
    await until(
      'the removal of old states',
      PATIENCE_MILLISECONDS,
      () => this.#dataBytes() <= DATA_BYTES_MAX,
    ).catch(() =>
      report.problems.push(`a node keeps ${this.#dataBytes()} bytes, more than ${DATA_BYTES_MAX}`),
    );
    sizes.push(this.#dataBytes());
    // The groups that never changed have no stored message now. Their sequences must go on too.
    await this.#change(GROUPS);
    await this.#checkStates();
    return {
      ...report,
      discards: discardsOf(nodes),
      written: megabytes(written()),
      sizes: sizes.map(megabytes).join(', '),
    };
  }

  async #changeOften(): Promise<void> {
    for (let left = CHANGES_PER_ROUND; left > 0; left--) await this.#change(CHANGING_GROUPS);
  }

  /** Wakes the first groups with a step each, and waits until all groups sleep again. */
  async #change(count: number): Promise<void> {
    const { admin } = this.#steps.nodes;
    for (const [number, sequence] of (await this.#send(count)).entries()) {
      const next = (this.#sequences[number] ?? 0) + 1;
      if (sequence !== next) this.#report.problems.push(`${nameOf(number)}: #${sequence} instead of ${next}`);
      this.#sequences[number] = next;
    }
    this.#report.messages += count;
    await this.#steps.progress(TOPIC, ({ unsettled }) => unsettled === 0);
    await until('the sleep of all groups', PATIENCE_MILLISECONDS, async () => {
      const { partitions } = await admin.topics.get(TOPIC);
      const awake = partitions.reduce((sum, { groups, silent }) => sum + groups + Number(silent), 0);
      const sleeping = partitions.reduce((sum, { sleepingGroups }) => sum + sleepingGroups, 0);
      if (awake > 0 || sleeping < GROUPS) throw new Error(`${awake} are awake, and ${sleeping} sleep`);
      return true;
    });
  }

  /** Sends one message to each of the first groups, and returns their sequences. */
  async #send(count: number): Promise<number[]> {
    const { cluster } = this.#steps.nodes;
    const producer = cluster.producer({ timeout: 2 * PATIENCE_MILLISECONDS });
    const messages = Array.from({ length: count }, (_, number) => ({ group: nameOf(number), value: 'x' }));
    try {
      return (await producer.send(TOPIC, messages)).map(({ sequence }) => sequence);
    } catch (error) {
      // A restart takes longer than the retention, and after that time no producer retries.
      if (!(error instanceof SeriatimError) || error.code !== 'WRITER_UNKNOWN') throw error;
      return await this.#sendUnlessStored(count);
    } finally {
      await producer.close();
    }
  }

  async #sendUnlessStored(count: number): Promise<number[]> {
    const producer = this.#steps.nodes.cluster.producer({ timeout: PATIENCE_MILLISECONDS });
    const sends = this.#sequences.slice(0, count).map(async (expectedSequence, number) => {
      try {
        const message = { group: nameOf(number), value: 'x' };
        return (await producer.send(TOPIC, message, { expectedSequence })).sequence;
      } catch (error) {
        if (!(error instanceof SeriatimError) || error.code !== 'SEQUENCE_CONFLICT') throw error;
        return Number(error.details.currentSequence);
      }
    });
    return Promise.all(sends).finally(() => producer.close());
  }

  async #killAndDamage(): Promise<void> {
    const { nodes } = this.#steps;
    const random = this.#random;
    await sleep(random.between(0, 1_000));
    const victims = random.chance(0.6) ? nodes.nodes : [random.pick(nodes.nodes)];
    await Promise.all(victims.map((node) => nodes.kill(node)));
    this.#report.kills += victims.length;
    const deletes = random.chance(0.4);
    for (const node of victims)
      this.#report.damages += await (deletes ? deleteIndex(node) : damageIndex(nodes, node, random));
    await nodes.startAll();
  }

  async #checkStates(): Promise<void> {
    const names = this.#sequences.map((_, number) => nameOf(number));
    const states = await this.#steps.states(TOPIC, names);
    for (const [number, sequence] of this.#sequences.entries()) {
      const state = states[number];
      if (state?.equals(largeState(nameOf(number), sequence))) continue;
      const found = state === undefined ? 'no state' : `the state of step ${state.readUInt32LE()}`;
      this.#report.problems.push(`${nameOf(number)} has ${found} after ${sequence} messages`);
    }
  }

  /** The data of the largest node. */
  #dataBytes(): number {
    const sizeOf = (directory: string): number =>
      FOLDERS.map((folder) => join(directory, folder))
        .filter((path) => existsSync(path))
        .reduce((sum, path) => sum + bytesIn(path), 0);
    return Math.max(...this.#steps.nodes.nodes.map(({ directory }) => sizeOf(directory)));
  }
}
