/** Damages the indexes of sleeping groups, and kills nodes, while groups sleep and wake. */

import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '@seriatim/client';
import { Random } from '@seriatim/testkit';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { damageIndex, discardsOf } from './index-files.ts';

const TOPIC = 'orders';
const FIRST_GROUPS = 3_000;
const NEW_GROUPS = 20;
const WOKEN_GROUPS = 150;

export interface IndexDamageReport {
  readonly damages: number;
  readonly kills: number;
  readonly messages: number;
  /** How often a node threw its index away, by the reason without its numbers. */
  readonly discards: Readonly<Record<string, number>>;
  readonly problems: readonly string[];
}

/** Each round kills one node or all, and damages a file in the index of each killed node. */
export async function runIndexDamage(damagesMin: number, seed: number): Promise<IndexDamageReport> {
  const random = new Random(`index ${seed}`);
  // A node that starts from an image needs its index for the sleep commands before that image.
  const nodes = await ProcessCluster.start({ settings: { storage: { imageAfterBytes: 65_536 } } });
  const groups: { partition: number; sequence: number }[] = [];
  const report = {
    damages: 0,
    kills: 0,
    messages: 0,
    problems: [] as string[],
  };
  const producer = nodes.cluster.producer({ timeout: 120_000 });

  async function send(old: number, fresh: number): Promise<void> {
    const woken = new Set(Array.from({ length: old }, () => random.below(groups.length)));
    const numbers = [...woken, ...Array.from({ length: fresh }, (_, at) => groups.length + at)];
    const receipts = await producer.send(
      TOPIC,
      numbers.map((number) => ({ group: `${number}`, value: 'x' })),
    );
    for (const [at, { partition, sequence }] of receipts.entries()) {
      const number = numbers[at] ?? 0;
      const last = groups[number] ?? { partition, sequence: 0 };
      if (partition !== last.partition || sequence !== last.sequence + 1)
        report.problems.push(
          `${number}: #${sequence} in partition ${partition} after ${JSON.stringify(last)}`,
        );
      groups[number] = { partition, sequence };
    }
    report.messages += receipts.length;
  }

  /** A node asks its own index first. */
  async function lookUpAt(endpoint: string): Promise<void> {
    const cluster = new Cluster({ endpoints: [endpoint] });
    const look = async (number: number): Promise<void> => {
      const route = await cluster.admin.routes.get(TOPIC, `${number}`);
      if (route?.partition !== groups[number]?.partition)
        report.problems.push(`${number}: ${JSON.stringify(route)}`);
    };
    await Promise.all(Array.from({ length: NEW_GROUPS }, () => look(random.below(groups.length)))).finally(
      () => cluster.close(),
    );
  }

  try {
    await nodes.cluster.admin.topics.create({
      name: TOPIC,
      compress: 1,
      partitions: 3,
      groupTtl: '100ms',
      cleanupInterval: '100ms',
    });
    await send(0, FIRST_GROUPS);
    for (let left = 10; left > 0; left--) await sleep(300).then(() => send(FIRST_GROUPS, 0));
    while (report.damages < damagesMin && report.problems.length === 0) {
      const sending = sleep(300).then(() => send(WOKEN_GROUPS, NEW_GROUPS));
      sending.catch(() => {});
      if (report.kills > 2 * damagesMin + 20) throw new Error('the nodes write no index');
      await sleep(random.between(250, 550));
      for (const node of random.chance(0.5) ? nodes.nodes : [random.pick(nodes.nodes)]) {
        await nodes.kill(node);
        report.kills++;
        report.damages += await damageIndex(nodes, node, random);
      }
      await nodes.startAll();
      await sending;
      await Promise.all(nodes.endpoints.map(lookUpAt));
    }
    const read = groups.map(() => 0);
    for await (const batch of nodes.cluster.reader().readBatches({ topic: TOPIC, untilEnd: true })) {
      for (const { group, partition, sequence } of batch) {
        const number = Number(group);
        if (sequence !== (read[number] ?? 0) + 1 || partition !== groups[number]?.partition)
          report.problems.push(`${group}: #${sequence} is stored in partition ${partition}`);
        read[number] = sequence;
      }
    }
    if (groups.some(({ sequence }, number) => read[number] !== sequence))
      report.problems.push('messages are lost');
    report.problems.push(...nodes.unexpectedEnds);
    return { ...report, discards: discardsOf(nodes) };
  } finally {
    await nodes.destroy();
  }
}
