import { POISON_POLICY_SKIP } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { field } from '../../../../../protocol/test/request-bytes.ts';
import type { TopicId } from '../../../../src/contracts/cluster.ts';
import { SIZES } from '../../../../src/runtime/sizes.ts';
import { batch } from '../../batches.ts';
import { definition } from '../../fake-definitions.ts';
import type { Setup } from '../../setup.ts';
import { answered, deadline, sleep, withGroups } from '../../sleep/sleeping.ts';
import { store } from '../append/appending.ts';
import { consumer, nextLeader, pin, produce, progress, restart, turn } from '../dispatch/subscribed.ts';
import { MovingTopic } from '../moves/moving-topic.ts';
import {
  act,
  checked,
  drain,
  ID,
  kept,
  leave,
  limit,
  outlast,
  parked,
  RETENTION,
  reject,
  totals,
  waiting,
  withSegments,
} from './retained.ts';

const PLAIN = { id: 0, epoch: 0 };
const YEAR = 365 * 86_400_000;
const LEVEL_10 = { hasExpiryLevel: () => false };

it('a worker that was down for three retention periods gets 1,000 of 1,000 messages', async () => {
  const setup = await waiting();
  limit(setup, { retentionMs: RETENTION });
  const values = Array.from({ length: 100 }, (_, at) => `:${at}`);
  for (const group of 'abcdefghij') await store(setup, [{ group, values }], PLAIN);
  for (let period = 0; period < 3; period++) await checked(setup, RETENTION);
  expect(kept(setup)).toMatchObject({ overdue: 1_000, sizeRatio: 0, group: 'a', refuses: false });
  const one = await consumer(setup, 'one');
  await drain(setup, one);
  for (const group of 'abcdefghij')
    expect(one.contents().filter((text) => text[0] === group)).toEqual(values.map((value) => group + value));
  expect([await checked(setup), kept(setup), one.events]).toEqual([1_000, undefined, []]);
  expect(await totals(setup)).toEqual({ lost: 0, unsettled: 0 });
});

describe('retention', () => {
  it.each([
    ['parked', {}],
    ['dead-lettering', { poisonPolicy: POISON_POLICY_SKIP, deadLetterTopic: 2 as TopicId }],
  ])('stops at the head of a %s group, whatever the size limit and the disk say', async (_, settings) => {
    const setup = await parked(settings);
    await outlast(setup);
    expect(await checked(setup)).toBe(2);
    await restart(setup);
    expect(kept(setup)).toMatchObject({ overdue: 3, group: 'b' });
    limit(setup, { retentionBytes: 1 });
    setup.diskHasRoom = false;
    for (let checks = 0; checks < 3; checks++) expect(await checked(setup, RETENTION)).toBe(2);
  });

  it('goes on as soon as a resolved group is settled, and not before', async () => {
    const setup = await parked();
    await outlast(setup);
    await act(setup, 'b', 'retry');
    expect(await checked(setup, 10 * RETENTION)).toBe(2);
    await drain(setup, await consumer(setup, 'two'));
    expect(await checked(setup)).toBe(5);
  });

  /** The row of group a points at offset 1, and its postponed head lies at 4. */
  async function postponed(before: (setup: Setup) => Promise<unknown> = async () => {}): Promise<Setup> {
    const setup = await waiting();
    const one = await consumer(setup, 'one');
    await produce(setup, 'a1 b1 b2 b3');
    await drain(setup, one);
    await before(setup);
    await produce(setup, 'a2');
    one.postpone(one.open[0], 100 * RETENTION);
    await progress(setup);
    return setup;
  }

  it('stops at the head of a group whose row points far before it', async () => {
    const setup = await postponed();
    expect(setup.partition.state.subscriptions.get(ID)?.rows.row(0).next).toBe(1);
    await outlast(setup);
    expect([await checked(setup), kept(setup)?.group, kept(setup)?.overdue]).toEqual([4, 'a', 1]);
  });

  it('keeps all that may be unsettled while the heads can not be read', async () => {
    const setup = await postponed();
    await outlast(setup);
    setup.source.empty = true;
    expect(await checked(setup)).toBe(1);
    setup.source.empty = false;
    expect(await checked(setup)).toBe(4);
  });

  it('finds the first head of more groups than one search reads', async () => {
    const setup = await waiting();
    const count = SIZES.retentionHeads + 50;
    const one = await consumer(setup, 'one', 3 * count);
    const runs = Array.from({ length: count }, (_, at) => ({ group: `g${at}`, values: [':'] }));
    await store(setup, runs, PLAIN);
    await drain(setup, one);
    await store(setup, runs, PLAIN);
    await turn(setup);
    for (const message of [...one.open]) one.postpone(message, 100 * RETENTION);
    await progress(setup);
    await outlast(setup);
    await checked(setup);
    await checked(setup);
    expect([await checked(setup), kept(setup)?.group]).toEqual([count, 'g0']);
  });

  it('passes a deleted group although no consumer moves the floor', async () => {
    const setup = await waiting();
    await produce(setup, 'a1 a2 b1 a3');
    const stay = { who: '', why: '', group: 'a', routeEpoch: 1, isPresent: true, refused: [] };
    await Promise.all([setup.partition.administration.deleteStay(stay, deadline(setup)), turn(setup)]);
    await outlast(setup);
    expect([await checked(setup), kept(setup)?.group]).toEqual([2, 'b']);
    expect((await totals(setup)).lost).toBe(0);
    const one = await consumer(setup, 'one');
    await drain(setup, one);
    expect([one.contents(), one.events, await totals(setup)]).toEqual([
      ['b:1'],
      [],
      { lost: 0, unsettled: 0 },
    ]);
  });

  it.each([
    ['rewind', (setup: Setup) => act(setup, 'a', 'rewind', { sequence: 1 }), 1],
    ['reset', (setup: Setup) => pin(setup, ID, 2), 0],
  ])('waits again after a %s', async (_, goBack, first) => {
    const setup = await waiting();
    const one = await consumer(setup, 'one');
    await produce(setup, 'b1 a1 a2 b2');
    await drain(setup, one);
    await leave(setup, one);
    limit(setup, { retentionMs: RETENTION });
    expect(await checked(setup)).toBe(0);
    await goBack(setup);
    expect(await checked(setup, 2 * RETENTION)).toBe(first);
  });

  it('waits for a subscription whose definition has not arrived, until it hears of its deletion', async () => {
    const setup = await waiting({ retainUnread: false });
    await produce(setup, 'a1 b1');
    setup.definitions.lag(ID);
    await nextLeader(setup);
    await outlast(setup);
    expect(await checked(setup)).toBe(0);
    expect(await setup.partition.dispatch.figures()).toMatchObject([{ kept: { overdue: 2, group: 'a' } }]);
    setup.definitions.remove(ID);
    expect(await checked(setup)).toBe(2);
    expect(setup.partition.state.subscriptions.get(ID)).toBeUndefined();
  });

  it('names a group that sleeps, and does not wake it', async () => {
    const setup = await withGroups('');
    const sent = batch([{ group: field(0x1a, 'g').toString(), values: [''] }]);
    await answered(setup, setup.partition.append({ ...sent, groupStart: [4] }, deadline(setup)));
    await sleep(setup);
    withSegments(setup);
    setup.definitions.set(definition(ID, { retainUnread: true }));
    await pin(setup);
    await outlast(setup);
    expect([await checked(setup), kept(setup)?.group, setup.partition.groupCount()]).toEqual([0, 'g', 0]);
  });

  it('waits in the later partition of a moved group while its earlier part is parked', async () => {
    const topic = await MovingTopic.create(2);
    await topic.send('g', [':1']);
    const from = topic.route('g').partition;
    reject(await topic.attach(from, 'old'), 'g:1');
    await topic.move('g', 1 - from);
    await topic.send('g', [':2', ':3']);
    const later = topic.at(1 - from);
    await topic.attach(1 - from, 'new');
    later.definitions.change(ID, { retainUnread: true });
    withSegments(later);
    await outlast(later);
    expect([await checked(later), kept(later)?.group]).toEqual([0, 'g']);
  });
});

describe('an expiry', () => {
  const EXPIRING = { retainUnread: false, expireAfterMilliseconds: 3 * RETENTION };

  it('lets retention go ahead only for older messages', async () => {
    const setup = await parked(EXPIRING);
    await outlast(setup);
    await produce(setup, 'b4');
    expect(await checked(setup, RETENTION + 1)).toBe(2);
    expect([await checked(setup, RETENTION + 1), kept(setup)?.overdue]).toEqual([5, 1]);
    expect([await checked(setup, RETENTION), kept(setup)]).toEqual([6, undefined]);
  });

  it('removes nothing that the topic keeps', async () => {
    const setup = await parked({ ...EXPIRING, expireAfterMilliseconds: 1_000 });
    limit(setup, { retentionMs: 10 * RETENTION });
    expect(await checked(setup, RETENTION)).toBe(0);
    await act(setup, 'b', 'retry');
    expect((await consumer(setup, 'two')).contents()).toEqual(['b:2', 'b:3']);
  });

  it.each(['clockTrusted', 'isCurrent'] as const)(
    'gives nothing to a size limit without %s',
    async (flag) => {
      const setup = await parked(EXPIRING);
      await produce(setup, 'c2');
      limit(setup, { retentionBytes: 1 });
      setup[flag] = false;
      expect(await checked(setup, 10 * RETENTION)).toBe(2);
      setup[flag] = true;
      expect(await checked(setup)).toBe(6);
    },
  );

  it('counts from the present for messages that a wrong clock has stamped a year ahead', async () => {
    const setup = await waiting(EXPIRING);
    setup.clock.wall += YEAR;
    await produce(setup, 'a1');
    setup.clock.wall -= YEAR;
    limit(setup, { retentionMs: RETENTION });
    await checked(setup);
    expect(await checked(setup, 2 * RETENTION)).toBe(0);
    expect(await checked(setup, 2 * RETENTION)).toBe(1);
  });

  it.each([
    ['billing', 2],
    ['sqs', 5],
  ])(
    'of subscription %s lets retention reach offset %i before the upgrade is finished',
    async (name, low) => {
      const setup = await parked({ name, retainUnread: false }, LEVEL_10);
      await outlast(setup);
      expect([await checked(setup), kept(setup)?.overdue ?? 0]).toEqual([low, 5 - low]);
    },
  );
});

it('tells a leader of 0.2.0 to keep the later messages of a moved group', async () => {
  const setup = await waiting();
  const question = { id: ID, generation: 1, waitedSince: 0 };
  const asked = setup.partition.administration.remainders(
    question,
    [{ group: 'g', routeEpoch: 1 }],
    deadline(setup),
  );
  expect((await Promise.all([asked, turn(setup)]))[0]).toEqual(['unsettled']);
});
