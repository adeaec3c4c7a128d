/** Lists of states, from the SDK down to the log of a whole node. */
import type { ListedState, SeriatimError, StandardSchema } from '@seriatim/client';
import { type ListStatesRequest, STATES_PAGE_BYTES_MAX } from '@seriatim/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const ANY: StandardSchema = { '~standard': { version: 1, validate: (value) => ({ value }) } };
const NUMBER: StandardSchema<unknown, string> = {
  '~standard': {
    version: 1,
    validate: async (value) =>
      typeof value === 'number' ? { value: `${value} cents` } : { issues: [{ message: 'no number' }] },
  },
};

const names = (count: number, prefix = 'g') => Array.from({ length: count }, (_, at) => `${prefix}${at}`);
const lines = (states: readonly ListedState<unknown>[]) =>
  states.map(({ group, state }) => `${group}=${state}`).sort();
const own = (groups: readonly string[]) => groups.map((group) => `${group}=${group}`).sort();

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** In the subscription `s` of the topic `t`, a message becomes its group's state. `-` clears it. */
async function setUp(partitions = 3) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  await admin.topics.create({ name: 't', partitions });
  await admin.subscriptions.create({ topic: 't', name: 's', steps: true });
  cluster
    .consumer({ topic: 't', subscription: 's', steps: true })
    .run(({ value }, step) => (`${value}` === '-' ? step.clear() : step.set(value)))
    .catch(() => {});
  const producer = cluster.producer();
  const page = (request: Partial<ListStatesRequest>) =>
    cluster.retrying('ListStates', {}, ({ connection }) =>
      connection.call(
        'ListStates',
        { topic: 't', name: 's', prefix: '', cursor: '', limit: 0, ...request },
        5_000,
      ),
    );
  return {
    broker,
    admin,
    page,
    typed: cluster.topic('t', { schema: ANY }),
    set: async (groups: readonly string[], value?: string | Buffer): Promise<void> => {
      await Promise.all(groups.map((group) => producer.send('t', { group, value: value ?? group })));
      await broker.drain();
    },
    list: async (prefix?: string) => lines(await all(admin.subscriptions.listStates('t', 's', { prefix }))),
    /** Lists in pages of `limit` states, and calls `between` after each page but the last. */
    paged: async (limit: number, between: (pages: number) => Promise<unknown>): Promise<string[]> => {
      const found: ListedState<unknown>[] = [];
      for (let cursor = '', pages = 1; ; pages++) {
        const { states, nextCursor } = await page({ cursor, limit });
        expect(states.length).toBeLessThanOrEqual(limit);
        found.push(...states.map(({ group, state }) => ({ group, state: Buffer.from(state) })));
        if (nextCursor === '') return lines(found);
        cursor = nextCursor;
        await between(pages);
      }
    },
    sleep: async (): Promise<void> => {
      await admin.topics.alter('t', { groupTtl: '1s', cleanupInterval: '5s' });
      await broker.advance('3m');
    },
    awake: async () => (await all(admin.routes.list({ topic: 't', awakeOnly: true }))).length,
  };
}

describe('a list of states', () => {
  it('has each state once, with its bytes, and no group without one', async () => {
    const { admin, set, list } = await setUp(2);
    expect(await list()).toEqual([]);
    await set([...names(2_100), 'cleared']);
    await set(['cleared', 'never'], '-');
    expect(await list()).toEqual(own(names(2_100)));
    expect(await list('g209')).toEqual(own(['g209', ...names(10, 'g209')]));
    const state = Buffer.of(0xff, 0, 10);
    await set(['größe'], state);
    expect(await all(admin.subscriptions.listStates('t', 's', { prefix: 'grö' }))).toEqual([
      { group: 'größe', state },
    ]);
  });

  it('bounds a page by its bytes', async () => {
    const { set, list, page } = await setUp();
    const large = 64 * 1024;
    await set(names(40), 'x'.repeat(large));
    expect((await page({})).states).toHaveLength(STATES_PAGE_BYTES_MAX / large);
    expect(await list()).toHaveLength(40);
  });

  it('goes on after an empty page', async () => {
    const { admin, set, list, page } = await setUp(70);
    await set(['a']);
    await admin.routes.move('t', ['a'], 69);
    expect(await page({})).toEqual({ states: [], nextCursor: expect.stringMatching(/./) });
    expect(await list()).toEqual(['a=a']);
  });

  it('has sleeping groups, and wakes none', async () => {
    const { broker, set, list, sleep, awake } = await setUp();
    await set(names(30));
    await sleep();
    expect(await awake()).toBe(0);
    expect(await list()).toEqual(own(names(30)));
    await broker.restart();
    expect(await list('g2')).toEqual(own(['g2', ...names(10, 'g2')]));
    expect(await awake()).toBe(0);
  });

  it('has each group once while groups sleep and wake, and the broker restarts', async () => {
    const { broker, set, paged, sleep } = await setUp();
    await set(names(30));
    const events = [() => broker.restart(), sleep, () => set(names(30))];
    expect(await paged(4, async (pages) => events[pages % 3]?.())).toEqual(own(names(30)));
  });

  it('follows a reset that clears the states of sleeping groups', async () => {
    const { admin, set, list, sleep } = await setUp();
    await set(names(5));
    await sleep();
    await admin.subscriptions.reset('t', 's', 'latest', { state: 'keep' });
    expect(await list()).toEqual(own(names(5)));
    await admin.subscriptions.reset('t', 's', 'latest', { state: 'clear' });
    expect(await list()).toEqual([]);
  });

  it('refuses a wrong cursor, a wrong limit, and a subscription without steps', async () => {
    const { admin, set, page } = await setUp();
    await set(names(2));
    const { nextCursor } = await page({ limit: 1 });
    await admin.subscriptions.create({ topic: 't', name: 'other', steps: true });
    await admin.subscriptions.create({ topic: 't', name: 'plain' });
    const wrong = [{ cursor: 'x' }, { cursor: `${nextCursor}-1` }, { name: 'other', cursor: nextCursor }];
    for (const request of [...wrong, { limit: 1_001 }])
      await expect(page(request)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
    await expect(page({ name: 'plain' })).rejects.toMatchObject({ code: 'INVALID_SUBSCRIPTION' });
    await expect(page({ name: 'none' })).rejects.toMatchObject({ code: 'UNKNOWN_SUBSCRIPTION' });
    const far = nextCursor.replace(/\d+-\d+$/, `0-${'9'.repeat(15)}`);
    expect((await page({ cursor: far })).nextCursor).toBe('');
  });
});

describe('a group that has moved', () => {
  it('comes once with its newest state, wherever that lies, awake or asleep', async () => {
    const { admin, set, list, sleep, awake } = await setUp();
    const groups = ['kept', 'changed', 'cleared'];
    await set(groups);
    for (const partition of [0, 1]) await admin.routes.move('t', groups, partition);
    await set(['changed'], 'new');
    await set(['cleared'], '-');
    for (const partition of [2, 0]) await admin.routes.move('t', groups, partition);
    expect(await list()).toEqual(['changed=new', 'kept=kept']);
    await sleep();
    expect(await list()).toEqual(['changed=new', 'kept=kept']);
    expect(await awake()).toBe(0);
  });

  it.each([0, 70])('ends the list if it moves behind it, %i operations ago', async (operations) => {
    const { admin, set, paged } = await setUp();
    const groups = names(12);
    await set(groups);
    const places = await all(admin.routes.list({ topic: 't' }));
    const inPartition = (at: number) =>
      places.filter(({ partition }) => partition === at).map(({ group }) => group);
    await admin.topics.create({ name: 'other', partitions: 2 });
    const move = async (pages: number): Promise<void> => {
      if (pages !== inPartition(0).length + 1) return;
      await admin.routes.move('t', inPartition(2), 0);
      for (let at = 0; at < operations; at++)
        await admin.subscriptions.create({ topic: 'other', name: `s${at}` });
    };
    expect(inPartition(2).length).toBeGreaterThan(0);
    await expect(paged(1, move)).rejects.toMatchObject({ code: 'READ_RESET' });
    expect(await paged(1, async () => {})).toEqual(own(groups));
  });

  it('ends the list if it moves ahead of it', async () => {
    const { admin, set, paged } = await setUp();
    await set(names(6));
    await admin.routes.move('t', names(6), 0);
    const listed = paged(2, async (pages) => pages === 1 && admin.routes.move('t', names(6), 2));
    await expect(listed).rejects.toMatchObject({ code: 'READ_RESET' });
  });

  it('in another topic does not end the list, and neither do many other operations', async () => {
    const { broker, admin, set, paged } = await setUp();
    await set(names(5));
    await admin.topics.create({ name: 'other', partitions: 2 });
    await broker.cluster.producer().send('other', { group: 'a', value: '' });
    const disturb = async (pages: number): Promise<void> => {
      await admin.routes.move('other', ['a'], pages % 2);
      for (let at = 0; at < 20; at++)
        await admin.subscriptions.create({ topic: 'other', name: `s${pages}-${at}` });
    };
    expect(await paged(1, disturb)).toEqual(own(names(5)));
  });
});

describe('a typed list', () => {
  it("gives JSON, or the schema's output", async () => {
    const { typed, set } = await setUp();
    await set(['a'], '7');
    await set(['b'], 'null');
    expect(lines(await all(typed.states('s')))).toEqual(['a=7', 'b=null']);
    expect(await all(typed.states('s', { prefix: 'a', schema: NUMBER }))).toEqual([
      { group: 'a', state: '7 cents' },
    ]);
    await expect(all(typed.states('s', NUMBER as never))).rejects.toThrow('write { schema }');
    await expect(all(typed.states('s', { schema: {} as never }))).rejects.toThrow('Standard Schema');
  });

  it('throws at a state that does not fit, or reports it and goes on', async () => {
    const { typed, set } = await setUp(1);
    for (const [group, value] of Object.entries({ a: '"x"', b: 'no JSON', c: '3' }))
      await set([group], value);
    await expect(all(typed.states('s', { schema: NUMBER }))).rejects.toMatchObject({
      code: 'INVALID_MESSAGE',
      message: 'the state of group "a" does not fit the schema: no number',
      details: { topic: 't', group: 'a' },
    });
    const errors: string[] = [];
    const onError = ({ code }: SeriatimError, group: string) => errors.push(`${group} ${code}`);
    expect(lines(await all(typed.states('s', { schema: NUMBER, onError })))).toEqual(['c=3 cents']);
    expect(errors).toEqual(['a INVALID_MESSAGE', 'b INVALID_MESSAGE']);
  });
});
