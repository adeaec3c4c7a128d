/** Followers of single groups on three whole nodes. Each scenario throws if a check fails. */
import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { Cluster, type ReadOptions, type ReadReset, type StoredMessage } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { PARTITIONS, TOPIC, TopicCluster } from '../../src/nodes/topic-cluster.ts';
import { Random } from '../../src/simulation/random.ts';

const SCENARIO_MILLISECONDS_MAX = 3_600_000;
const QUICK_SLEEP = { groupTtl: '500ms', cleanupInterval: '500ms' };
/** Less than the wait of a call for changes, so a renewal hides no missed change. */
const PROMPT_MILLISECONDS = 1_000;

interface Follower {
  readonly group: string;
  readonly messages: StoredMessage[];
  /** How many of the group's messages come before its start. */
  readonly skipped: number;
  removed: number;
  /** The reason of each reset. */
  readonly resets: string[];
  error?: unknown;
}

class Scene extends TopicCluster {
  readonly followers: Follower[] = [];
  readonly #client = new Cluster({ ...this.clientPorts(this.random.fork('client')), quiet: true });
  readonly admin = this.#client.admin;
  readonly #producer = this.#client.producer();
  readonly #sent = new Map<string, string[]>();

  static async play(seed: number, scenario: (scene: Scene, random: Random) => Promise<void>): Promise<void> {
    const random = new Random(seed);
    const scene = new Scene(random);
    await scene.form();
    await scene.finish(scenario(scene, random.fork('scenario')), SCENARIO_MILLISECONDS_MAX);
  }

  sent(group: string): readonly string[] {
    return this.#sent.get(group) ?? [];
  }

  async send(group: string): Promise<void> {
    const value = `${group}:${this.sent(group).length + 1}`;
    await this.#producer.send(TOPIC, { group, value });
    this.#sent.set(group, [...this.sent(group), value]);
  }

  follow(group: string, start: Partial<ReadOptions> = {}, skipped = 0): Follower {
    const follower: Follower = { group, messages: [], skipped, removed: 0, resets: [] };
    const onRemoved = (count: number): void => {
      follower.removed += count;
    };
    const onReset = ({ reason }: ReadReset): void => void follower.resets.push(reason);
    const options = { topic: TOPIC, group, onRemoved, onReset, ...start };
    const read = async (): Promise<void> => {
      for await (const message of this.#client.reader().read(options)) follower.messages.push(message);
    };
    read().catch((error: unknown) => {
      follower.error = error;
    });
    this.followers.push(follower);
    return follower;
  }

  /** Checks that each follower has all its messages, once and in order, within a time. */
  async check(milliseconds: number): Promise<void> {
    const wanted = ({ group, skipped }: Follower) => this.sent(group).slice(skipped);
    const isBehind = (one: Follower): boolean => one.messages.length < wanted(one).length;
    const end = this.scheduler.now + milliseconds;
    while (this.followers.some(isBehind) && this.scheduler.now < end) await this.scheduler.sleep(10);
    for (const follower of this.followers) {
      strictEqual(follower.error, undefined);
      deepStrictEqual(
        follower.messages.map(({ value }) => `${value}`),
        wanted(follower),
      );
    }
  }

  async move(group: string, partition: number): Promise<void> {
    await this.admin.routes.move(TOPIC, [group], partition);
    while ((await this.admin.routes.get(TOPIC, group)).partition !== partition)
      await this.scheduler.sleep(50);
  }

  async restart(node: NodeId, meanwhile: () => Promise<void>): Promise<void> {
    this.world.kill(node);
    await meanwhile();
    this.start(node);
    await this.until('the node serves', () => this.world.nodes.has(node));
  }

  hasRoutes(): boolean {
    return [...this.world.nodes.values()].some(({ state }) =>
      state.topics().some(({ id }) => state.routeCount(id) > 0),
    );
  }

  untilNoRoutes(): Promise<void> {
    return this.until('all groups leave memory', () => !this.hasRoutes());
  }

  /** Counts the reads and the questions for changes that reach any partition from now on. */
  count(): { reads: number; questions: number } {
    const counts = { reads: 0, questions: 0 };
    for (const partition of [...this.world.nodes.values()].flatMap(({ partitions }) => [
      ...partitions.all(),
    ])) {
      const [read, changes] = [partition.read.bind(partition), partition.changes.bind(partition)];
      partition.read = (...values) => {
        counts.reads++;
        return read(...values);
      };
      partition.changes = (question) => {
        counts.questions++;
        return changes(question);
      };
    }
    return counts;
  }
}

/** Followers begin in each way, while groups move and sleep, and nodes die. */
export const followThroughFaults = (seed: number): Promise<void> =>
  Scene.play(seed, async (scene, random) => {
    const { admin, scheduler } = scene;
    await admin.topics.alter(TOPIC, QUICK_SLEEP);
    const groups = ['a', 'b', 'c', 'd'];
    const firsts = new Map(groups.map((group) => [group, scene.follow(group)]));
    const sendSome = async (): Promise<void> => {
      for (let left = 6; left > 0; left--) await scene.send(random.pick(groups));
    };
    const beginFollowers = async (group: string): Promise<void> => {
      const messages = firsts.get(group)?.messages ?? [];
      if (messages.length === 0) return;
      const message = random.pick(messages);
      const { sequence, timestamp } = message;
      scene.follow(group, { after: message }, sequence);
      scene.follow(group, { after: sequence }, sequence);
      scene.follow(group, { last: messages.length - sequence + 1 }, sequence - 1);
      scene.follow(
        group,
        { from: { time: timestamp } },
        messages.filter((one) => one.timestamp < timestamp).length,
      );
      await scene.check(30_000);
    };
    for (let round = 0; round < 10; round++) {
      const group = random.pick(groups);
      const action = random.pick(['move', 'move', 'kill', 'hand over', 'sleep'] as const);
      if (action === 'move') {
        await scene.send(group);
        await scene.move(group, random.pick([...Array(PARTITIONS).keys()]));
      } else if (action === 'kill') await scene.restart(random.pick(scene.ids), sendSome);
      else if (action === 'hand over') for (const shard of scene.shards) scene.handOver(shard);
      else await scheduler.sleep(12_000);
      await sendSome();
      await scene.check(30_000);
      await beginFollowers(random.pick(groups));
    }
    ok(scene.followers.length > groups.length);
    ok(scene.followers.every(({ removed, resets }) => removed === 0 && resets.length === 0));
  });

/** Idle followers cause no reads, and no questions but the renewals. Each still hears at once. */
export const followIdly = (seed: number): Promise<void> =>
  Scene.play(seed, async (scene) => {
    const { admin, scheduler } = scene;
    const groups = Array.from({ length: 30 }, (_, at) => `idle-${at}`);
    for (const group of [...groups, 'busy']) await scene.send(group);
    // Each follower comes while the calls of the earlier ones are open.
    for (const group of [...groups, 'later']) {
      scene.follow(group);
      await scheduler.sleep(20);
    }
    await scheduler.sleep(100);
    for (const group of groups) await scene.send(group);
    await scene.check(PROMPT_MILLISECONDS);
    await scheduler.sleep(100);

    const counts = scene.count();
    const start = scheduler.now;
    for (let left = 100; left > 0; left--) await scene.send('busy');
    await scheduler.sleep(25_000);
    strictEqual(counts.reads, 0);
    const renewals = Math.ceil((scheduler.now - start) / 10_000) * PARTITIONS * scene.ids.length;
    ok(counts.questions <= renewals, `${counts.questions} questions`);

    await scene.send('idle-0');
    await scene.check(PROMPT_MILLISECONDS);
    strictEqual(counts.reads, 1);
    await scene.send('later');
    await scene.check(PROMPT_MILLISECONDS);

    await scene.move('idle-1', ((await admin.routes.get(TOPIC, 'idle-1')).partition + 1) % PARTITIONS);
    await scene.send('idle-1');
    await scene.check(PROMPT_MILLISECONDS);

    // A new leader has noted no changes so far.
    for (const shard of scene.shards) scene.handOver(shard);
    await Promise.all(groups.map((group) => scene.send(group)));
    await scene.check(PROMPT_MILLISECONDS);
  });

/** Followers wait while their groups sleep, end, and begin again in other partitions. */
export const followLives = (seed: number): Promise<void> =>
  Scene.play(seed, async (scene) => {
    const { admin, scheduler } = scene;
    await admin.topics.alter(TOPIC, QUICK_SLEEP);
    await admin.subscriptions.delete(TOPIC, 'all');
    const first = scene.follow('g');
    for (let left = 3; left > 0; left--) await scene.send('g');
    await scene.untilNoRoutes();
    scene.follow('g', { last: 2 }, 1);
    await scene.check(PROMPT_MILLISECONDS);
    ok(!scene.hasRoutes(), 'a read has woken the group');
    await scene.send('g');
    await scene.check(PROMPT_MILLISECONDS);

    const { partition } = first.messages[0] as StoredMessage;
    await admin.topics.alter(TOPIC, { retention: '1s' });
    const isRemoved = async (): Promise<boolean> =>
      (await admin.topics.get(TOPIC)).partitions[partition]?.lowWatermark === 4;
    while (!(await isRemoved())) await scheduler.sleep(5_000);
    await scene.untilNoRoutes();
    await admin.topics.alter(TOPIC, { retention: 0 });
    await admin.routes.pin(TOPIC, 'g', (partition + 1) % PARTITIONS);
    for (let left = 5; left > 0; left--) await scene.send('g');
    const late = scene.follow('g', { after: first.messages[3] }, 4);
    await scene.check(PROMPT_MILLISECONDS);
    deepStrictEqual([first.resets, late.resets], [['ended'], ['ended']]);
    strictEqual(first.messages[4]?.sequence, 1);
  });
