/** The step to level 11 on whole nodes: when it needs a yes, and what it switches. */
import { Cluster } from '@seriatim/client';
import { expect, it } from 'vitest';
import { PREVIOUS_LEVEL } from '../../../src/nodes/simulated-cluster.ts';
import { SUBSCRIPTION, TOPIC, TopicCluster } from '../../../src/nodes/topic-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

/** Upgraded nodes at level 10. The topic has 30 messages that its subscription has not settled. */
class UnfinishedUpgrade extends TopicCluster {
  readonly client = new Cluster({ ...this.clientPorts(new Random('client')), quiet: true });

  async run<Result>(work: (client: Cluster) => Promise<Result>): Promise<Result> {
    const running = work(this.client);
    await this.finish(running, 300_000);
    return running;
  }

  async prepare(retention: string): Promise<this> {
    this.world.olderLevel = PREVIOUS_LEVEL;
    await this.form();
    await this.run(async (client) => {
      await client.admin.topics.alter(TOPIC, { retention });
      await client.admin.subscriptions.alter(TOPIC, SUBSCRIPTION, { retainUnread: false });
      await client.admin.subscriptions.create({ topic: TOPIC, name: 'sqs', retainUnread: false });
      const producer = client.producer();
      for (let at = 0; at < 30; at++) await producer.send(TOPIC, { group: `g${at}`, value: 'v' });
      await producer.close();
      await this.scheduler.sleep(30_000);
      this.world.olderLevel = undefined;
      for (const node of this.ids) {
        this.world.kill(node);
        this.start(node);
        await this.scheduler.sleep(3_000);
      }
    });
    return this;
  }

  async waiting(): Promise<string[]> {
    const all = await this.run(({ admin }) => admin.subscriptions.list());
    return all.flatMap(({ name, retainUnread }) => (retainUnread ? name : []));
  }
}

it('needs no yes if no subscription holds its topic back, although the leaders are new', async () => {
  const cluster = await new UnfinishedUpgrade(new Random('no yes')).prepare('1d');
  expect(await cluster.run(({ admin }) => admin.cluster.finishUpgrade())).toBe(11);
  expect(await cluster.waiting()).toEqual([SUBSCRIPTION]);
});

it('names a subscription that keeps messages beyond the retention, and waits for a yes', async () => {
  const cluster = await new UnfinishedUpgrade(new Random('yes')).prepare('5s');
  const finish = (options: object) => cluster.run(({ admin }) => admin.cluster.finishUpgrade(options));
  // For one retention period, a node does not count the time before its start.
  await cluster.run(() => cluster.scheduler.sleep(15_000));
  await expect(finish({})).rejects.toMatchObject({
    code: 'CONFIRMATION_NEEDED',
    outcome: 'not-applied',
    message: expect.stringMatching(/\n- Subscription all of rounds keeps 30 .* delete rounds all\nIf old/),
  });
  expect(await cluster.waiting()).toEqual([]);
  expect(await finish({ acceptBacklogs: true })).toBe(11);
  expect(await cluster.waiting()).toEqual([SUBSCRIPTION]);
  expect(await finish({})).toBe(11);
});

it('does not take a backlog that no leader has looked at for none', async () => {
  const cluster = await new UnfinishedUpgrade(new Random('unknown')).prepare('1d');
  for (const { partitions } of cluster.world.nodes.values())
    for (const { dispatch } of partitions.all()) {
      const figures = dispatch.figures.bind(dispatch);
      dispatch.figures = async (until) =>
        (await figures(until)).map((one) => ({ ...one, keptUnknown: true }));
    }
  const finishing = cluster.run(({ admin }) => admin.cluster.finishUpgrade());
  await expect(finishing).rejects.toThrow('The backlog of subscription all of rounds is not known yet.');
});

it('cancels messages only after the upgrade is finished', async () => {
  const cluster = await new UnfinishedUpgrade(new Random('cancel')).prepare('1d');
  const cancel = () => cluster.run(({ admin }) => admin.subscriptions.cancel(TOPIC, SUBSCRIPTION, 'g1'));
  await expect(cancel()).rejects.toMatchObject({ code: 'UNSUPPORTED', outcome: 'not-applied' });
  await cluster.run(({ admin }) => admin.cluster.finishUpgrade());
  expect(await cancel()).toEqual({ cancelled: 1 });
});
