import { QUICK_EXPIRY } from './actions.ts';
import { type Clients, REPORTED_EVENTS } from './clients.ts';
import type { Period } from './knowledge.ts';
import { USERS } from './ledger.ts';
import type { Scene } from './scene.ts';

const PROFILES = 'profiles';
/** An action waits this long for a group to sleep. */
const SLEEP_MILLISECONDS_MAX = 3_000;
/** No run lasts this long, so a timer that outlives a deletion is left over at the end. */
const REMINDER_MILLISECONDS = 3_600_000;

/** An acknowledged message. Its value is a number in angle brackets. */
interface Sent extends Period {
  readonly group: string;
  readonly value: string;
}

/** Unless it is confirmed, it may or may not have taken effect. */
interface Deletion extends Period {
  readonly group: string;
  isConfirmed: boolean;
}

/**
 * A topic of its own, whose groups are deleted. A subscription with steps collects each group's
 * messages in its state. Nobody may get a value after its deletion, and readers get all others.
 */
export class Users {
  readonly #scene: Scene;
  #sent: Sent[] = [];
  #deletions: Deletion[] = [];
  #values = 0;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** Creates the topic, and lets all consumer processes work on it. */
  async open(): Promise<void> {
    const { clients, consumers, programs } = this.#scene;
    await clients.admin.topics.create({
      name: USERS,
      partitions: 2,
      compress: 1,
      ...QUICK_EXPIRY,
    });
    await clients.admin.subscriptions.create({
      topic: USERS,
      name: PROFILES,
      steps: true,
      maxDeliveries: 100,
    });
    programs.push((worker) => this.work(worker));
    for (const worker of consumers) this.work(worker);
  }

  /** Runs the handler until the process of these clients is killed. */
  work({ cluster }: Clients): void {
    const { knowledge, world } = this.#scene;
    const consumer = cluster.consumer({ topic: USERS, subscription: PROFILES, name: 'worker', steps: true });
    for (const event of REPORTED_EVENTS) consumer.events.on(event, () => {});
    const running = consumer.run(({ value }, step) => {
      const text = `${step.state ?? ''}${value}`;
      // A consumer can handle what it holds until it hears that its lease has ended.
      this.#refuseDeleted(text, knowledge.horizon, 'a consumer');
      step.set(text);
    });
    running.catch((error: Error) => world.faults.push(`consumer: ${error.stack}`));
  }

  async send(group: string): Promise<void> {
    const scene = this.#scene;
    const { producer } = scene.clients;
    const sent = { group, value: `<${++this.#values}>`, from: scene.now, until: Number.POSITIVE_INFINITY };
    const timers = scene.random.chance(0.3)
      ? { reminder: { value: sent.value, after: REMINDER_MILLISECONDS } }
      : {};
    producer.resumeGroup(USERS, group);
    await producer.send(USERS, { group, value: sent.value, timers });
    this.#sent.push({ ...sent, until: scene.now });
  }

  /** Fills a group and deletes it. Sometimes the group first moves, or goes to sleep. */
  async fillAndDelete(group: string): Promise<void> {
    const scene = this.#scene;
    const { clients, ledger, random } = scene;
    await this.send(group);
    if (random.chance(0.4)) await clients.admin.routes.move(USERS, [group], random.below(2));
    if (random.chance(0.5)) await this.send(group);
    const end = scene.now + random.pick([0, SLEEP_MILLISECONDS_MAX]);
    while (scene.now < end && ledger.sleepers.current(USERS, group) === undefined) await scene.sleep(100);
    const sleep = ledger.sleepers.current(USERS, group);
    await this.#delete(group);
    scene.count('groupsDeletedAsleep', Number(sleep !== undefined));
    scene.count('movedGroupsDeletedAsleep', Number((sleep?.parts.earlier.length ?? 0) > 0));
    await this.check(group);
  }

  /** Gives the subscription all messages again. */
  async reset(): Promise<void> {
    const { clients, random } = this.#scene;
    await clients.admin.subscriptions.reset(USERS, PROFILES, 'earliest', {
      state: random.pick(['keep', 'clear']),
    });
  }

  /** Reads a group's messages and its state in each way. */
  async check(group: string): Promise<void> {
    const { clients, now: from, world } = this.#scene;
    const { admin, cluster } = clients;
    const owed = this.#sent.filter((sent) => sent.group === group);
    for (const filter of [{ group }, {}]) {
      let text = '';
      for await (const { value } of cluster.reader().read({ topic: USERS, untilEnd: true, ...filter }))
        text += value;
      this.#refuseDeleted(text, from, 'a reader');
      const lost = owed.find((sent) => !text.includes(sent.value) && !this.#mayBeDeleted(sent));
      if (lost !== undefined)
        world.faults.push(`no loss: a reader misses ${lost.value} of the user ${group}`);
    }
    this.#refuseDeleted(
      `${await admin.subscriptions.state(USERS, PROFILES, group)}`,
      from,
      'a read of a state',
    );
    for await (const { state } of admin.subscriptions.listStates(USERS, PROFILES))
      this.#refuseDeleted(`${state}`, from, 'the list of states');
  }

  /** Checks all groups and a replay. Then it deletes them, so that they can end. */
  async close(): Promise<void> {
    const scene = this.#scene;
    const { admin } = scene.clients;
    const retry = (run: () => Promise<void>): Promise<void> =>
      scene.until('deleted', () => run().then(() => undefined));
    await retry(() => this.reset());
    await scene.until('no loss', async () => {
      const { partitions } = await admin.subscriptions.get(USERS, PROFILES);
      const busy = partitions.find(({ code, unsettled }) => code !== '' || unsettled > 0);
      return busy && `the subscription of users is not done: ${JSON.stringify(busy)}`;
    });
    for (const group of scene.groups) await retry(() => this.check(group));
    for (const group of scene.groups) await retry(() => this.#delete(group));
    await retry(async () => void (await admin.topics.alter(USERS, { retention: '500ms' })));
  }

  /** Forgets the calls that a restore has undone. */
  rollBack(backedUpAt: number): void {
    this.#sent = this.#sent.filter(({ from }) => from < backedUpAt);
    this.#deletions = this.#deletions.filter(({ from }) => from < backedUpAt);
    this.#scene.count('deletionsRestored', this.#deletions.filter(({ isConfirmed }) => isConfirmed).length);
  }

  async #delete(group: string): Promise<void> {
    const scene = this.#scene;
    const deletion = { group, from: scene.now, until: Number.POSITIVE_INFINITY, isConfirmed: false };
    this.#deletions.push(deletion);
    await scene.clients.admin.groups.delete(USERS, group);
    Object.assign(deletion, { until: scene.now, isConfirmed: true });
    scene.world.note(`the user ${group} is deleted`);
  }

  #mayBeDeleted({ group, from }: Sent): boolean {
    return this.#deletions.some((deletion) => deletion.group === group && deletion.until > from);
  }

  /** Fails if the text has a value whose deletion was confirmed by the time `at`. */
  #refuseDeleted(text: string, at: number, who: string): void {
    const isDeleted = (sent: Sent): boolean =>
      this.#deletions.some(
        ({ group, from, until, isConfirmed }) =>
          isConfirmed && group === sent.group && sent.until <= from && until <= at,
      );
    const found = this.#sent.find((sent) => text.includes(sent.value) && isDeleted(sent));
    if (found !== undefined)
      this.#scene.world.faults.push(`deleted: ${who} gets ${found.value} of the user ${found.group}`);
  }
}

export const USER_ACTIONS: Readonly<Record<string, (users: Users, group: string) => unknown>> = {
  sendToUser: (users, group) => users.send(group),
  deleteUser: (users, group) => users.fillAndDelete(group),
  resetUsers: (users) => users.reset(),
  readUser: (users, group) => users.check(group),
};
