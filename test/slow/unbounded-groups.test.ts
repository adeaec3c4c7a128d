/** The patterns of the examples pass many more groups through a topic than can be awake. */
import { TestBroker } from '@seriatim/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';

const GROUPS_MAX = 100;
const GROUPS = 3 * GROUPS_MAX;
const AT_ONCE = 5;
const NUMBERS = Array.from({ length: GROUPS }, (_, number) => number);

/** The topics have default settings, apart from their small `groupsMax`. */
async function setUp(...topics: string[]) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  for (const name of topics)
    await cluster.admin.topics.create({ name, partitions: 2, groupsMax: GROUPS_MAX });
  return {
    broker,
    cluster,
    /** Visits all groups, a few at a time. A refused send fails the test. */
    visit: async (send: (number: number) => Promise<unknown>, pause = '3s'): Promise<void> => {
      for (let first = 0; first < GROUPS; first += AT_ONCE) {
        await Promise.all(NUMBERS.slice(first, first + AT_ONCE).map(send));
        await broker.advance(pause);
      }
    },
    sleeping: async (topic: string): Promise<number> => {
      const { partitions } = await cluster.admin.topics.get(topic);
      return partitions.reduce((sum, { sleepingGroups }) => sum + sleepingGroups, 0);
    },
  };
}

describe('with three times as many groups as groupsMax', () => {
  it('orders wait for their payments, and only unpaid orders expire', async () => {
    const { broker, cluster, visit, sleeping } = await setUp('orders');
    const producer = cluster.producer();
    const isPaid = (order: number): boolean => order % 4 !== 0;
    const unpaid = { after: '15m', value: 'expired' };
    await visit((order) =>
      producer.send('orders', { group: `order-${order}`, value: 'created', timers: { unpaid } }),
    );
    expect(await sleeping('orders')).toBeGreaterThanOrEqual(GROUPS - GROUPS_MAX);
    expect((await cluster.admin.timers.list('orders')).total).toBe(GROUPS);
    await visit(async (order) => {
      if (!isPaid(order)) return;
      await producer.send('orders', { group: `order-${order}`, value: 'paid', timers: { unpaid: null } });
    });
    await broker.restart();
    await broker.advance('20m');

    const messages = await broker.messages('orders');
    const eventsOf = (order: number): string[] =>
      messages.filter(({ group }) => group === `order-${order}`).map((one) => `${one.sequence} ${one.value}`);
    expect(NUMBERS.map(eventsOf)).toEqual(
      NUMBERS.map((order) => ['1 created', isPaid(order) ? '2 paid' : '2 expired']),
    );
    expect(messages.filter(({ timer, timestamp }) => timer && timestamp < timer.due)).toEqual([]);
    expect((await cluster.admin.timers.list('orders')).total).toBe(0);
  });

  it('transfers between sleeping accounts keep every balance exact', async () => {
    const { broker, cluster, visit, sleeping } = await setUp('accounts');
    const schema = z.object({ cents: z.number(), to: z.string().optional() });
    const accounts = cluster.topic('accounts', { schema });
    await accounts.createSubscription('ledger', { steps: true, emitsTo: ['accounts'] });
    void accounts
      .consumer({ subscription: 'ledger', state: z.number() })
      .run(({ value: { cents, to } }, step) => {
        const balance = step.state ?? 0;
        step.set(to === undefined ? balance + cents : balance - cents);
        if (to !== undefined) step.emit(accounts, { group: to, value: { cents } });
      });
    const producer = accounts.producer();
    const nameOf = (number: number): string => `account-${number}`;
    const opposite = (number: number): number => (number + GROUPS / 2) % GROUPS;
    await visit((number) => producer.send({ group: nameOf(number), value: { cents: 1_000 } }));
    // The target of an emit stays awake for up to 20 s.
    await visit(
      (number) =>
        producer.send({ group: nameOf(number), value: { cents: number, to: nameOf(opposite(number)) } }),
      '20s',
    );
    await broker.drain();

    const balances = await Promise.all(NUMBERS.map((number) => accounts.state('ledger', nameOf(number))));
    expect(balances).toEqual(NUMBERS.map((number) => 1_000 - number + opposite(number)));
    expect(await sleeping('accounts')).toBeGreaterThanOrEqual(GROUPS - GROUPS_MAX);
  });

  it('games sleep between their moves, and each announces its result once', async () => {
    const { broker, cluster, visit, sleeping } = await setUp('moves', 'results');
    const moves = cluster.topic('moves', { schema: z.number() });
    await moves.createSubscription('referee', { steps: true, emitsTo: ['results'] });
    const turns = [0, 1, 2];
    void moves.consumer({ subscription: 'referee', state: z.string() }).run(({ group, value }, step) => {
      const board = `${step.state ?? ''}${value}`;
      step.set(board);
      if (board.length === turns.length) step.emit('results', { group, value: board });
    });
    const producer = moves.producer();
    const cellOf = (game: number, turn: number): number => (game + 4 * turn) % 9;
    for (const turn of turns)
      await visit((game) => producer.send({ group: `game-${game}`, value: cellOf(game, turn) }), '10s');
    await broker.drain();

    const boards = NUMBERS.map((game) => turns.map((turn) => cellOf(game, turn)).join(''));
    expect(await Promise.all(NUMBERS.map((game) => moves.state('referee', `game-${game}`)))).toEqual(boards);
    const results = (await broker.messages('results')).map(({ group, value }) => `${group} ${value}`);
    expect(results.sort()).toEqual(boards.map((board, game) => `game-${game} ${board}`).sort());
    for (const topic of ['moves', 'results'])
      expect(await sleeping(topic)).toBeGreaterThanOrEqual(GROUPS - GROUPS_MAX);
  });
});
