import { GROUP_STATE_DRAINED, GROUP_STATE_READY } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { RUN_DUPLICATE, type TopicId } from '../../../../src/contracts/cluster.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { encodeRemoveBefore } from '../../../../src/partition/state/command.ts';
import { COMMAND_SLEEP_AGAIN, encodeSleep } from '../../../../src/partition/state/sleep-command.ts';
import { batch, contents } from '../../batches.ts';
import { definition } from '../../fake-definitions.ts';
import { replay, type Setup, setUp } from '../../setup.ts';
import {
  answered,
  awake,
  deadline,
  find,
  IDLE,
  pass,
  proposeSleep,
  send,
  sleep,
  subscribe,
  TTL,
  withGroups,
} from '../../sleep/sleeping.ts';
import { consumer } from '../dispatch/subscribed.ts';

const ID = 1 as SubscriptionId;

function openWriter(setup: Setup) {
  const groups = [{ name: Buffer.from('a'), routeEpoch: 1 }];
  return setup.partition.openWriter(
    { shard: setup.shard.id, producerId: 9, epoch: 2, groups },
    deadline(setup),
  );
}

function removeBefore({ clock, shard }: Setup, lowWatermark: number): void {
  shard.push('command', encodeRemoveBefore({ timestamp: clock.wall, lowWatermark, firstIndex: 1 }));
}

async function withSettled(groups: string) {
  const setup = await withGroups(groups);
  await subscribe(setup);
  const reader = await consumer(setup, 'reader');
  reader.ackAll();
  return { setup, reader };
}

it('groups with many writers sleep and wake in commands of about 1 MiB', async () => {
  const setup = await withGroups('', { isNamedProducer: () => true });
  const { clock, partition, shard } = setup;
  const runs = Array.from({ length: 300 }, (_, at) => ({ group: `g${at}`, sequence: 1, values: [':x'] }));
  const append = (id: number) => partition.append(batch(runs, { id, epoch: 1 }), deadline(setup));
  for (let id = 1; id <= 256; id++) {
    void append(id);
    clock.turn();
    shard.commit();
  }
  await sleep(setup);
  expect(await answered(setup, append(7))).toMatchObject({ status: runs.map(() => RUN_DUPLICATE) });
  expect(Math.max(...shard.log.map(({ data }) => data.length))).toBeLessThan(1_100_000);
});

describe.each([
  ['sleeps', sleep],
  ['has its sleep command in flight', proposeSleep],
])('a group that %s', (_, fallAsleep) => {
  it('continues its sequence each time, and wakes no other group', async () => {
    const setup = await withGroups('aba');
    for (const sequence of [3, 4, 5]) {
      await fallAsleep(setup);
      expect((await send(setup, { group: 'a' })).firstSequence).toEqual([sequence]);
      expect(awake(setup, 'ab')).toBe('a');
    }
    expect(replay(setup.shard).hash()).toBe(setup.partition.state.hash());
  });

  it('wakes once for two messages at the same time', async () => {
    const setup = await withGroups('ab');
    await fallAsleep(setup);
    const both = [':1', ':2'].map((value) =>
      setup.partition.append(batch([{ group: 'a', values: [value] }]), deadline(setup)),
    );
    expect(await answered(setup, Promise.all(both))).toMatchObject([
      { firstSequence: [2] },
      { firstSequence: [3] },
    ]);
    expect(setup.partition.state.sleep.count).toBe(1);
  });

  it('answers the late retry of each writer with its receipt', async () => {
    const setup = await withGroups('b');
    const writers = [1, 2, 3, 4];
    for (const writer of writers) await send(setup, { group: 'a', sequence: 1 }, writer);
    await fallAsleep(setup);
    for (const writer of writers) {
      expect(await send(setup, { group: 'a', sequence: 1 }, writer)).toMatchObject({
        status: [RUN_DUPLICATE],
        firstOffset: [writer],
        firstSequence: [writer],
      });
    }
    expect((await send(setup, { group: 'a', sequence: 2 }, 3)).firstSequence).toEqual([5]);
  });

  it('checks an expected sequence', async () => {
    const setup = await withGroups('aabb');
    await fallAsleep(setup);
    expect((await send(setup, { group: 'a', sequence: 1, expected: 1 }, 9)).errors).toMatchObject([
      { currentSequence: 2 },
    ]);
    expect((await send(setup, { group: 'b', sequence: 1, expected: 3 }, 9)).firstSequence).toEqual([3]);
  });

  it('tells a named producer its position', async () => {
    const setup = await withGroups('a');
    await send(setup, { group: 'a', sequence: 1 }, 9);
    await fallAsleep(setup);
    expect(await answered(setup, openWriter(setup))).toEqual([
      { known: true, lastProducerSequence: 1, lastGroupSequence: 2 },
    ]);
  });

  it('is delivered in order to a new subscription, and then sleeps again', async () => {
    const setup = await withGroups('abab');
    await fallAsleep(setup);
    await subscribe(setup);
    const reader = await consumer(setup, 'reader');
    await pass(setup, 500);
    for (const content of ['a:x', 'b:x']) {
      expect(reader.all.filter((one) => one.content === content)).toMatchObject([
        { sequence: 1, routeEpoch: 1 },
        { sequence: 2, routeEpoch: 1 },
      ]);
    }
    reader.ackAll();
    await sleep(setup);
    expect(setup.shard.log.map(({ data }) => data[1])).toContain(COMMAND_SLEEP_AGAIN);
    expect(await answered(setup, find(setup, 'ab'))).toBe('a2 b2');
  });

  it('is delivered again after a rewind', async () => {
    const { setup, reader } = await withSettled('abaa');
    await fallAsleep(setup);
    const rewind = { type: 'rewind', sequence: 2, who: 'me', why: '' } as const;
    await answered(setup, setup.partition.administration.act(ID, 'a', rewind, deadline(setup)));
    await pass(setup, 500);
    expect(reader.open).toMatchObject([
      { offset: 2, sequence: 2 },
      { offset: 3, sequence: 3 },
    ]);
  });

  it('is explained', async () => {
    const { setup } = await withSettled('aba');
    await fallAsleep(setup);
    const explained = setup.partition.administration.explain(ID, 'a', deadline(setup));
    expect(await answered(setup, explained)).toMatchObject({
      state: GROUP_STATE_DRAINED,
      settledSequence: 2,
    });
  });

  it('is read and listed without waking', async () => {
    const setup = await withGroups('aba');
    const { partition } = setup;
    await fallAsleep(setup);
    const calls = [
      partition.read(partition.lowWatermark, 1_000, 'a'),
      partition.listGroups(0, '', 0),
      partition.listGroups(0, 'b', 0),
    ] as const;
    const [range, all, some] = await answered(setup, Promise.all(calls));
    expect(contents(range.body)).toEqual(['a:x', 'a:x']);
    expect(range.runSequences).toEqual([1, 2]);
    expect(all).toMatchObject({ groups: [{ group: 'a', lastSequence: 2 }, { group: 'b' }], next: 0 });
    expect(some.groups).toMatchObject([{ group: 'b' }]);
    expect(awake(setup, 'ab')).toBe('');
  });

  it('moves with its sequence, and its old partition refuses its route', async () => {
    const from = await withGroups('aa');
    const to = await withGroups('b', { partition: 1 });
    await fallAsleep(from);
    const sealed = await answered(
      from,
      from.partition.administration.seal([{ group: 'a', routeEpoch: 1 }], deadline(from)),
    );
    await answered(to, to.partition.administration.install(2, sealed, deadline(to)));
    expect((await send(to, { group: 'a', routeEpoch: 2 })).firstSequence).toEqual([3]);
    for (const setup of [from, to]) await pass(setup, IDLE);
    expect((await send(from, { group: 'a' })).errors).toMatchObject([{ code: 'STALE_ROUTE' }]);
    expect(await answered(to, find(to, 'a'))).toBe('a3');
  });
});

describe('a sleeping group', () => {
  it('keeps its number until retention removes its last message', async () => {
    const setup = await withGroups('aa');
    const numberOfNew = async (group: string): Promise<number> => {
      expect((await send(setup, { group, routeEpoch: 2 })).firstSequence).toEqual([1]);
      return setup.partition.state.names.find(Buffer.from(group), 0, 1);
    };
    await sleep(setup);
    removeBefore(setup, 1);
    setup.shard.commit();
    expect(await numberOfNew('b')).toBe(1);
    expect(await answered(setup, find(setup, 'a'))).toBe('a2');
    removeBefore(setup, 2);
    setup.shard.commit();
    expect(setup.partition.state.sleep.count).toBe(0);
    expect(await answered(setup, find(setup, 'a'))).toBe('');
    expect(await numberOfNew('c')).toBe(0);
    expect(await numberOfNew('a')).toBe(2);
  });

  it('does not wake if retention ends it just before the wake command', async () => {
    const setup = await withGroups('ab');
    await sleep(setup);
    removeBefore(setup, 1);
    const answer = setup.partition.append(batch([{ group: 'a', values: [':x'] }]), deadline(setup));
    await pass(setup, 200, false);
    expect(setup.shard.log.length - setup.shard.committed).toBe(2);
    expect(await answered(setup, answer)).toMatchObject({ errors: [{ code: 'STALE_ROUTE' }] });
    expect(await answered(setup, find(setup, 'ab'))).toBe('b1');
  });

  it('is counted once if its sleep command names it twice', async () => {
    const {
      partition: { state },
      shard,
    } = await withGroups('ab');
    shard.push('command', encodeSleep(state, 0, [0, 0]));
    shard.commit();
    expect([state.names.size, state.sleep.count]).toEqual([1, 1]);
  });

  it('is found after an earlier sleep command was lost with its leader', async () => {
    const setup = await withGroups('a');
    await proposeSleep(setup);
    setup.shard.lose(setup.shard.committed);
    setup.shard.leadConfirmed();
    await sleep(setup);
    expect((await send(setup, { group: 'a' })).firstSequence).toEqual([2]);
  });

  it('has the same state on a replica that starts from any image', async () => {
    const setup = await withGroups('abc');
    const {
      partition: { state },
      shard,
    } = setup;
    const version = (): unknown => [...state.image()][0]?.[0];
    expect(version()).toBe(5);
    await sleep(setup);
    expect(version()).toBe(7);
    // These groups get rows that differ from their numbers.
    for (const writer of [1, 2]) await send(setup, { group: 'c', sequence: 1 }, writer);
    await send(setup, { group: 'd', routeEpoch: 2 });
    await sleep(setup);
    removeBefore(setup, 1);
    await send(setup, { group: 'c' });
    for (let index = 1; index <= shard.committed; index++) {
      const copy = replay(shard, 0);
      copy.restore([...replay(shard, index).image()]);
      copy.apply(shard.log.slice(index, shard.committed));
      expect(copy.hash()).toBe(state.hash());
      expect(copy.sleep.count).toBe(state.sleep.count);
    }
  });
});

it('counts the dead letters of a group on after each sleep, so that none passes for a repeat', async () => {
  const setup = await withGroups('a');
  await subscribe(setup);
  setup.definitions.set(definition(1, { maxDeliveries: 1, poisonPolicy: 1, deadLetterTopic: 5 as TopicId }));
  const reader = await consumer(setup, 'reader');
  const rewind = { type: 'rewind', sequence: 1, who: '', why: '' } as const;
  for (let round = 0; round < 3; round++) {
    for (const message of [...reader.open]) reader.nack(message, 0, 'bad');
    await sleep(setup);
    await answered(setup, setup.partition.administration.act(ID, 'a', rewind, deadline(setup)));
    await pass(setup, 200);
  }
  expect(setup.letters.map(({ producerSequence }) => producerSequence)).toEqual([1, 2, 3]);
  expect(replay(setup.shard).hash()).toBe(setup.partition.state.hash());
});

it('wakes no group for a subscription that has too many groups behind', async () => {
  const settings = { groupTtlMs: TTL, cleanupIntervalMs: 1_000 };
  const setup = await setUp({}, { behindToWakeMax: 1 }, settings);
  setup.shard.leadConfirmed();
  for (const group of 'ab') await send(setup, { group });
  await sleep(setup);
  await subscribe(setup);
  const act = (type: 'pause' | 'resume') =>
    answered(setup, setup.partition.administration.act(ID, 'a', { type, who: '', why: '' }, deadline(setup)));
  await act('pause');
  const reader = await consumer(setup, 'reader');
  await pass(setup, 500);
  expect([awake(setup, 'ab'), reader.contents()]).toEqual(['a', []]);
  await act('resume');
  await pass(setup, 500);
  reader.ackAll();
  await pass(setup, 500);
  expect(reader.contents()).toEqual(['a:x', 'b:x']);
});

it.each([{ groupsMax: 100 }, { isTight: true }])(
  'wakes groups beyond that limit when this obstacle ends: %j',
  async (obstacle) => {
    const free = { groupsMax: 200, isTight: false };
    let now = { ...free, ...obstacle };
    const settings = { groupTtlMs: TTL, cleanupIntervalMs: 1_000, groupsMax: now.groupsMax };
    const setup = await setUp({}, { behindToWakeMax: 1 }, settings, {
      memory: { isTight: () => now.isTight, isHeavy: () => false, complaint: () => null },
      partitionCount: () => 100,
    });
    setup.shard.leadConfirmed();
    for (const group of 'ab') await send(setup, { group });
    await sleep(setup);
    await subscribe(setup);
    const pause = { type: 'pause', who: '', why: '' } as const;
    await answered(setup, setup.partition.administration.act(ID, 'a', pause, deadline(setup)));
    const reader = await consumer(setup, 'reader');
    await pass(setup, 500);
    expect([awake(setup, 'ab'), reader.contents()]).toEqual(['a', []]);
    now = free;
    setup.settings = { ...setup.settings, groupsMax: free.groupsMax };
    await pass(setup, 500);
    expect(reader.contents()).toEqual(['b:x']);
  },
);

it('counts a group once that a sleep command names twice', async () => {
  const { partition, shard } = await withGroups('ab');
  shard.push('command', encodeSleep(partition.state, 0, [0, 0]));
  shard.commit();
  expect([partition.state.sleep.count, partition.groupCount()]).toEqual([1, 1]);
});

it('shows sleeping groups among those with waiting messages, and does not wake them', async () => {
  const setup = await withGroups('abbcb');
  await sleep(setup);
  await subscribe(setup);
  const { top } = await answered(setup, setup.partition.administration.lag(ID, 2, deadline(setup)));
  expect(top).toEqual([
    { group: 'b', unsettled: 3, state: GROUP_STATE_READY },
    { group: 'a', unsettled: 1, state: GROUP_STATE_READY },
  ]);
  expect(awake(setup, 'abc')).toBe('');
});
