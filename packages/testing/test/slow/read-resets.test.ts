/** When a reader with `onReset` gets a reset, on a whole node. */
import type { ReadOptions } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { RECENT_DELETIONS_MAX } from '../../../broker/src/partition/state/recent-deletions.ts';
import { readEvents } from '../../../testkit/test/support/read-events.ts';
import { TestBroker } from '../../src/index.ts';

const ANY = {
  '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
} as const;

/** The group `g` has the messages a and b. */
async function setUp(partitions = 2) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  await admin.topics.create({ name: 't', partitions, cleanupInterval: '1m' });
  let partition = 0;
  const send = async (...values: string[]) => {
    for (const value of values) ({ partition } = await cluster.producer().send('t', { group: 'g', value }));
    await broker.advance('1s');
  };
  const move = async () => {
    partition = 1 - partition;
    await admin.routes.move('t', ['g'], partition);
  };
  const follow = async (options: Partial<ReadOptions> = {}) => {
    // A `group` that is undefined stands for all groups here.
    const { group, ...others } = { group: 'g', ...options };
    const reading = readEvents(cluster, { topic: 't', ...(group && { group }), ...others });
    await broker.advance('1s');
    return reading;
  };
  const read = async (options: Partial<ReadOptions>) => (await follow({ ...options, untilEnd: true })).events;
  const removeAll = async () => {
    await admin.topics.alter('t', { retention: '1m', groupTtl: '1m' });
    await broker.advance('20m');
    await admin.topics.alter('t', { retention: 0 });
  };
  await send('a', 'b');
  return { broker, cluster, admin, send, move, follow, read, removeAll };
}

it.each([
  ['has not moved', []],
  ['has just moved', [[]]],
  ['has messages in three stays', [['x'], ['y']]],
])('each deletion of a group that %s gives one reset, live and later', async (_, stays: string[][]) => {
  const { broker, admin, send, move, follow, read } = await setUp();
  const live = await follow();
  for (const values of stays) {
    await move();
    await send(...values);
  }
  const atEnd = await follow({ from: 'latest' });
  const seen = live.events.splice(0);
  expect([seen, atEnd.position]).toEqual([['a', 'b', ...stays.flat()], live.position]);
  const before = live.position;
  await admin.groups.delete('t', 'g');
  await broker.advance('1s');
  expect([live.events, atEnd.events]).toEqual([['reset deleted'], ['reset deleted']]);
  const afterReset = live.position;
  await send('c');
  for (const after of [before, before.split(':', 2).join(':'), 1])
    expect(await read({ after })).toEqual(['reset deleted', 'c']);
  expect(await read({ after: afterReset })).toEqual(['c']);
  expect(await read({ last: 2 })).toEqual(['removed 1', 'c']);
  expect(await read({})).toEqual([`removed ${seen.length}`, 'c']);
  await admin.groups.delete('t', 'g');
  await send('d');
  expect(live.events).toEqual(['reset deleted', 'c', 'reset deleted', 'd']);
});

it('a deletion gives one reset after retention has removed all messages', async () => {
  const { broker, cluster, admin, send, follow, read, removeAll } = await setUp();
  const timers = { keepsGroup: { after: '10d', value: '' } } as const;
  await cluster.producer().send('t', { group: 'g', value: 'c', timers });
  const live = await follow();
  const after = live.position;
  await removeAll();
  expect(await read({})).toEqual(['removed 3']);
  await admin.topics.alter('t', { groupTtl: '1d' });
  await admin.groups.delete('t', 'g');
  await broker.advance('1s');
  expect(live.events.splice(0)).toEqual(['a', 'b', 'c', 'reset deleted']);
  await send('d');
  expect(live.events).toEqual(['d']);
  expect(await read({ after })).toEqual(['reset deleted', 'd']);
});

it('a deletion gives one reset to readers that have never seen the last message', async () => {
  const { broker, cluster, admin, send, follow, read, removeAll } = await setUp();
  const { position } = await follow({ untilEnd: true });
  const timers = { keepsGroup: { after: '10d', value: '' } } as const;
  await cluster.producer().send('t', { group: 'g', value: 'c', timers });
  await removeAll();
  const afterGap = await follow({ after: position });
  expect(afterGap.events.splice(0)).toEqual(['removed 1']);
  const after = afterGap.position;
  const readers = [afterGap];
  for (const start of [{ after }, { after: 3 }, { last: 0 }]) readers.push(await follow(start));
  expect(readers.flatMap(({ events }) => events)).toEqual([]);
  await admin.topics.alter('t', { groupTtl: '1d' });
  await admin.groups.delete('t', 'g');
  await broker.advance('1s');
  for (const { events } of readers) expect(events.splice(0)).toEqual(['reset deleted']);
  await send('d');
  for (const { events } of readers) expect(events).toEqual(['d']);
  expect(await read({ after })).toEqual(['reset deleted', 'd']);
});

it('a deletion gives one reset after many later deletions', async () => {
  const { cluster, admin, send, follow, read } = await setUp(1);
  const { position: after } = await follow({ untilEnd: true });
  await admin.groups.delete('t', 'g');
  const others = Array.from({ length: RECENT_DELETIONS_MAX }, (_, at) => ({ group: `${at}`, value: '' }));
  await cluster.producer().send('t', others);
  for (const { group } of others) await admin.groups.delete('t', group);
  const late = await follow({ after });
  await send('c');
  expect(late.events).toEqual(['reset deleted', 'c']);
  expect(await read({ after })).toEqual(late.events);
});

it('the end of a group gives one reset, also if the group has passed the old sequence', async () => {
  const { send, follow, read, removeAll } = await setUp();
  const live = await follow();
  const after = live.position;
  await removeAll();
  expect(await read({ after })).toEqual(['reset ended']);
  await send('c', 'd', 'e');
  expect(await read({ after })).toEqual(['reset ended', 'c', 'd', 'e']);
  expect(live.events).toEqual(['a', 'b', 'reset ended', 'c', 'd', 'e']);
});

it('sleep, a move and retention give no reset', async () => {
  const { broker, cluster, admin, send, move, follow, read, removeAll } = await setUp();
  const live = await follow();
  const after = live.position;
  await admin.topics.alter('t', { groupTtl: '1m' });
  await broker.advance('10m');
  expect(await admin.routes.get('t', 'g')).toMatchObject({ asleep: true });
  expect(await read({ after })).toEqual([]);
  await move();
  // The timer keeps the group from ending with its messages.
  await cluster
    .producer()
    .send('t', { group: 'g', value: 'c', timers: { late: { after: '10d', value: '' } } });
  await removeAll();
  expect(await read({ after })).toEqual(['removed 1']);
  const ofOtherHistory = (position: string) => position.replace(/\w+$/, '0');
  expect(await read({ after: ofOtherHistory(live.position) })).toEqual([]);
  expect(await read({ after: ofOtherHistory(after) })).toEqual(['reset replaced', 'removed 3']);
  await send('d');
  expect(await read({ after })).toEqual(['removed 1', 'd']);
  expect(live.events).toEqual(['a', 'b', 'c', 'd']);
});

it.each([{ group: 'g' }, { partition: 0, group: 'g' }, { partition: 0, group: undefined }])(
  'a position of %j holds only in its own topic and cluster',
  async (scope) => {
    const { broker, admin, send, follow, read } = await setUp(1);
    await broker.advance('1h');
    await send('c');
    const { position: after } = await follow({ ...scope, from: 'latest' });
    await send('d');
    expect(await read({ ...scope, after })).toEqual(['d']);
    expect(await read({ ...scope, after, onReset: undefined, onPosition: undefined })).toEqual(['d']);
    const other = await setUp(1);
    expect(await other.read({ ...scope, after })).toEqual(['reset replaced', 'a', 'b']);
    await other.send('x');
    expect(await other.read({ ...scope, after })).toEqual(['reset replaced', 'a', 'b', 'x']);
    await admin.topics.delete('t');
    await admin.topics.create({ name: 't', partitions: 1 });
    const early = await follow({ ...scope, after });
    const afterReset = early.position;
    await send('x', 'y', 'z');
    expect(early.events).toEqual(['reset replaced', 'x', 'y', 'z']);
    expect(await read({ ...scope, after })).toEqual(early.events);
    expect(await read({ ...scope, after: afterReset })).toEqual(['x', 'y', 'z']);
  },
);

it('a start beyond the end gives a reset, and an offset that retention has removed fails', async () => {
  const { read, removeAll } = await setUp(1);
  for (const start of [{ after: 3 }, { after: '999:1' }, { partition: 0, from: 3 }])
    expect(await read(start)).toEqual(['reset replaced', 'a', 'b']);
  await removeAll();
  expect(await read({ partition: 0, from: 1 })).toEqual(['error OFFSET_OUT_OF_RANGE']);
});

it('a typed message has a position, and a read begins after it or at its time', async () => {
  const { cluster, send, read } = await setUp();
  await send('3');
  await send('4');
  const messages = cluster.topic('t', { schema: ANY }).read({ group: 'g', last: 2 });
  const { value: message } = await messages.next();
  await messages.return();
  expect(await read({ after: message.position })).toEqual(['4']);
  expect(await read({ after: message })).toEqual(['4']);
  expect(await read({ from: { time: message.timestamp } })).toEqual(['3', '4']);
});
