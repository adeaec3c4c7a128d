import { describe, expect, it, vi } from 'vitest';
import { groupNumbers } from '../../../../src/partition/state/former-groups.ts';
import { COMMAND_CHECK_IDS } from '../../../../src/partition/state/ids/id-commands.ts';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import { removeMessages } from '../../sleep/lasting.ts';
import { reply } from '../replies/replying.ts';
import { idTopic, ROUND, WINDOW } from './sending.ts';

const X = { id: 'x' };
/** Its second half is longer than the delay that a review may have. */
const LONG = 3 * WINDOW;
const settings = { idWindowMs: LONG };

describe('a step shortly before the end of the window', () => {
  it('keeps its id for another window, and not that of a prompt step', async () => {
    const { counts, handle, pass, send } = await idTopic();
    await send([X, { ...X, group: 'b' }]);
    await pass(WINDOW / 2 - 1_000);
    await handle('b');
    await pass(WINDOW / 2 - 1_000);
    await handle('a');
    await pass(4_000);
    expect([counts(), await send(X)]).toEqual([[1], 'repeat 0/1']);
    await pass(WINDOW);
    expect(counts()).toEqual([0]);
  });

  it('keeps its id while the leader is behind and its clock is disputed', async () => {
    const { at, handle, pass, send } = await idTopic();
    await send(X);
    Object.assign(at(), { isCurrent: false, clockTrusted: false });
    await pass(WINDOW - 2_000);
    await handle();
    Object.assign(at(), { isCurrent: true, clockTrusted: true });
    await pass(ROUND);
    expect(await send(X)).toBe('repeat 0/1');
  });

  it.each([0, WINDOW - 3_000])('keeps an id that has moved after %i ms', async (before) => {
    const { counts, handle, move, pass, send } = await idTopic({ partitions: 2 });
    await send(X);
    await pass(before);
    await move('a', 1);
    await pass(WINDOW - 2_000 - before);
    await handle();
    await pass(2 * ROUND);
    expect(await send(X)).toBe('repeat 0/1 in 0@1');
    await pass(2 * WINDOW + 2 * ROUND);
    expect(counts()).toEqual([0, 0]);
  });

  it('keeps a moved id that nobody could check in time', async () => {
    const { at, handle, move, pass, send } = await idTopic({ partitions: 2, settings });
    await send(X);
    await move('a', 1);
    at(1).isCurrent = false;
    await pass(LONG - 2_000);
    await handle();
    at(1).isCurrent = true;
    await pass(3 * ROUND);
    expect(await send(X)).toBe('repeat 0/1 in 0@1');
  });
});

it.each([0, LONG - ROUND])('ends the id of a prompt step on time after a move at %i ms', async (before) => {
  const { counts, handle, move, pass, send } = await idTopic({ partitions: 2, settings });
  await send(X);
  await handle();
  await pass(before);
  await move('a', 1);
  await pass(LONG + ROUND + 1_000 - before);
  expect(counts()[1]).toBe(0);
});

it('checks the same ids on a replica that began with an image, and leaves that image as it is', async () => {
  const { at, handle, move, pass, send } = await idTopic({ partitions: 2 });
  const { partition, shard } = at();
  await send([...'abc'].map((group) => ({ ...X, group })));
  await handle('c');
  await pass(WINDOW / 2 + 2_000);
  await send([...'de'].map((group) => ({ ...X, group })));
  await move('b', 1);
  const [image, hash] = [partition.state.image(), partition.state.hash()];
  await pass(WINDOW / 2 + 2_000);
  const restored = new PartitionState({ tailBytesMax: 0 });
  restored.restore([...image]);
  expect(restored.hash()).toBe(hash);
  restored.apply(shard.log.slice(restored.appliedIndex, shard.committed));
  expect(restored.hash()).toBe(partition.state.hash());
});

describe('more ids than one check command covers', () => {
  async function withManyIds() {
    const topic = await idTopic();
    const sendMany = async (name: string): Promise<void> => {
      for (let part = 0; part < 9; part++)
        await topic.send(Array.from({ length: 1_000 }, (_, run) => ({ id: name + part, group: `g${run}` })));
    };
    await sendMany('old');
    return { ...topic, sendMany };
  }

  it('are checked 8,192 at a time', async () => {
    const { ids } = (await withManyIds()).at().partition.state;
    const now = ids.firstUncheckedStamp() + WINDOW / 1_000;
    const looks = [1, 2, 3].map(() => {
      const isUnsettled = vi.fn(() => true);
      ids.check({ now, halfBefore: now }, isUnsettled);
      return isUnsettled.mock.calls.length;
    });
    expect(looks).toEqual([8_192, 808, 0]);
  });

  it('get all their commands together after an outage, and younger ids get none', async () => {
    const { at, pass, sendMany } = await withManyIds();
    const { clock, partition, shard } = at();
    await pass(WINDOW / 4);
    await sendMany('young');
    shard.lose();
    clock.wall += WINDOW / 4 + 2_000;
    const appliedAtChecks: number[] = [];
    const propose = shard.propose.bind(shard);
    vi.spyOn(shard, 'propose').mockImplementation((data, settle) => {
      if (data[1] === COMMAND_CHECK_IDS) appliedAtChecks.push(partition.state.appliedIndex);
      return propose(data, settle);
    });
    shard.leadConfirmed();
    await pass(2_000);
    expect(appliedAtChecks).toEqual([appliedAtChecks[0], appliedAtChecks[0]]);
    expect(partition.state.ids.firstUncheckedStamp() * 1_000).toBeGreaterThan(clock.wall - WINDOW / 2);
  });
});

it('replaces all stamps from the future in one go', async () => {
  const { at, pass, send } = await idTopic();
  const { clock, partition } = at();
  clock.wall += 1_000 * WINDOW;
  for (let part = 0; part < 9; part++)
    await send(Array.from({ length: 1_000 }, (_, run) => ({ id: `${part}`, group: `g${run}` })));
  clock.wall -= 1_000 * WINDOW;
  await pass(ROUND + 1_000);
  expect(partition.state.ids.size).toBe(9_000);
  expect(Math.max(...partition.state.ids.firstStamps())).toBeLessThanOrEqual(Math.ceil(clock.wall / 1_000));
});

it('gives one last window to the id of a message that retention removed during its step', async () => {
  const { at, counts, pass, send } = await idTopic();
  await send(X);
  await pass(20);
  removeMessages(at());
  await pass(2 * WINDOW - 1_000);
  expect(await send(X)).toBe('repeat 0/1');
  await pass(4_000);
  expect(counts()).toEqual([0]);
});

it('gives that last window also to an id that no check has marked', async () => {
  const { at, send } = await idTopic();
  await send(X);
  const { ids, nextOffset } = at().partition.state;
  const sizes = [1, 2].map(() => {
    const now = Math.max(...ids.firstStamps()) + WINDOW / 1_000;
    ids.expire({ now, dueBefore: now, overdueBefore: 0 }, nextOffset, () => true);
    return ids.size;
  });
  expect(sizes).toEqual([1, 0]);
});

it.each([
  ['an id', X, null],
  ['a reply', {}, 'yes'],
])('a former stay with %s says that it has data, until the window ends', async (_, run, value) => {
  const topic = await idTopic({ partitions: 2 });
  const { clock, partition } = topic.at(0);
  const stays = ['a', 'b'].map((group) => ({ group, routeEpoch: 1 }));
  const remainders = () => topic.done(partition.administration.remainders(null, stays, clock.time + 5_000));
  await topic.send([run, { group: 'b' }]);
  await topic.handle('b');
  reply(topic.consumerAt(0), value);
  for (const { group } of stays) await topic.move(group, 1);
  // This deletes only the present stay, as a call does whose node dies.
  await topic.delete('a');
  removeMessages(topic.at(0));
  await topic.pass(2 * ROUND);
  expect(await remainders()).toEqual(['unsettled', 'nothing']);
  await topic.pass(2 * WINDOW);
  expect(await remainders()).toEqual(['nothing', 'nothing']);
});

it('lists a stay without messages only if it has a copy of ids, which a deletion must find', async () => {
  const topic = await idTopic({ partitions: 3 });
  await topic.send([X, { group: 'b' }]);
  for (const to of [1, 2]) for (const group of ['a', 'b']) await topic.move(group, to);
  const { state } = topic.at(2).partition;
  const earlier = (group: string) =>
    state.records.stays(groupNumbers(state, group)[0]).map(({ partition }) => partition);
  expect(earlier('a')).toEqual([0, 1]);
  expect(earlier('b')).toEqual([0]);
});
