/**
 * Consumers get every message in the order of its group, also when a leader is killed
 * meanwhile.
 */
import { type Consumer, OrderedProducer } from '@seriatim/client';
import { expect, it } from 'vitest';
import { onEachTarget, type SdkTarget } from '../../../support/sdk-target.ts';

const PARTITIONS = 4;
const GROUPS = 40;

/** Creates a topic of this name, with a subscription `s` from its beginning. */
async function subscribe(target: SdkTarget, topic: string): Promise<void> {
  await target.admin.topics.create({ name: topic, partitions: PARTITIONS, replicas: 3 });
  await target.cluster.admin.subscriptions.create({ topic, name: 's' });
}

async function produce(target: SdkTarget, topic: string, count: number): Promise<void> {
  const producer = new OrderedProducer({ cluster: target.cluster });
  const messages = Array.from({ length: count }, (_, index) => ({
    group: `g${index % GROUPS}`,
    value: `${index}`,
  }));
  await producer.sendOrderedMessages(topic, messages);
  await producer.close();
}

/** Runs consumers until `count` different messages were handled. */
class Handled {
  readonly last = new Map<string, number>();
  readonly violations: string[] = [];
  count = 0;
  repeated = 0;

  take(group: string, sequence: number): void {
    const last = this.last.get(group) ?? 0;
    if (sequence > last + 1) this.violations.push(`${group}: ${sequence} after ${last}`);
    if (sequence <= last) this.repeated++;
    else {
      this.last.set(group, sequence);
      this.count++;
    }
  }
}

onEachTarget((target) => {
  it('consumers take everything in order, by loop and by handler, and start where the one before left', async () => {
    await subscribe(target, 'orders');
    await produce(target, 'orders', 2000);
    const handled = new Handled();
    const first = target.cluster.consumer({ topic: 'orders', subscription: 's' });
    for await (const message of first) {
      handled.take(message.group, message.sequence);
      message.ack();
      if (handled.count === 500) break;
    }
    await first.close();
    const second = target.cluster.consumer({ topic: 'orders', subscription: 's' });
    const end = second.run(({ group, sequence }) => handled.take(group, sequence));
    await target.until('all are handled', 20_000, () => handled.count === 2000);
    await second.close();
    await end;
    expect(handled).toMatchObject({ count: 2000, repeated: 0, violations: [] });
  });

  it('consumers go on after the leaders on a node are killed, and hold what they work on', async () => {
    await subscribe(target, 'payments');
    const handled = new Handled();
    const members: Consumer[] = [1, 2].map((number) =>
      target.cluster.consumer({ topic: 'payments', subscription: 's', name: `member-${number}` }),
    );
    const ends = members.map((member) =>
      member.run(
        async ({ group, sequence, signal }) => {
          await target.work(5);
          if (!signal.aborted) handled.take(group, sequence);
        },
        { concurrency: 8 },
      ),
    );
    await produce(target, 'payments', 2000);
    await target.until('some are handled', 20_000, () => handled.count > 600);
    await target.killLeader('payments', 0);
    await target.until('all are handled', 40_000, () => handled.count === 2000);
    await target.startAll();
    await Promise.all(members.map((member) => member.close()));
    await Promise.all(ends);
    expect(handled).toMatchObject({ count: 2000, violations: [] });
    expect(handled.repeated).toBeLessThan(200);
  });
});
