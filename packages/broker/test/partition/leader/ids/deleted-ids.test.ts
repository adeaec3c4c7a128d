import { describe, expect, it } from 'vitest';
import { stateAfter } from '../../state/samples.ts';
import { nextLeader } from '../dispatch/subscribed.ts';
import { idTopic, ROUND, WINDOW } from './sending.ts';

const X = { id: 'x' };
const FIRST_STAY = { partition: 0, epoch: 1 };

describe('the id of a deleted group', () => {
  it('answers repeats until its window ends, through a second deletion', async () => {
    const topic = await idTopic();
    await topic.send(X);
    await topic.delete('a');
    expect(await topic.send({ ...X, values: [':other'] })).toBe('ID_REUSED');
    expect(await topic.send({ id: 'y' })).toBe('stored 1/2');
    await topic.delete('a');
    await topic.pass(WINDOW - 1_000);
    expect([await topic.send(X), await topic.send({ id: 'y' })]).toEqual(['repeat 0/1', 'repeat 1/2']);
    await topic.pass(3_000);
    expect([topic.counts(), await topic.send(X)]).toEqual([[0], 'stored 2/3']);
  });

  it('is kept if its send was in flight when the deletion began', async () => {
    const topic = await idTopic();
    const [first] = await Promise.all([topic.begin([X]), topic.pass(1).then(() => topic.delete('a'))]);
    expect([first, await topic.send(X)]).toEqual(['stored 0/1', 'repeat 0/1']);
  });

  it('is in an image, and known to the next leader', async () => {
    const topic = await idTopic();
    await topic.send(X);
    await topic.delete('a');
    const { state } = topic.at().partition;
    const copy = stateAfter();
    copy.restore([...state.image()]);
    expect([copy.ids.size, copy.hash()]).toEqual([1, state.hash()]);
    await nextLeader(topic.at());
    expect(await topic.send(X)).toBe('repeat 0/1');
  });

  it('moves with its group', async () => {
    const topic = await idTopic({ partitions: 2 });
    await topic.send(X);
    await topic.delete('a');
    await topic.move('a', 1);
    expect(await topic.send(X)).toBe('repeat 0/1 in 0@1');
  });

  it("counts for the group's limit", async () => {
    const topic = await idTopic({ config: { groupIdsMax: 1, sharedIdsMax: 0 } });
    await topic.send(X);
    await topic.delete('a');
    expect([await topic.send({ id: 'y' }), await topic.send(X)]).toEqual(['TOO_MANY_IDS', 'repeat 0/1']);
    await topic.pass(WINDOW + 2_000);
    expect(await topic.send({ id: 'y' })).toBe('stored 1/2');
  });
});

it('a retry without an id stores nothing after a deletion, also where the group has moved', async () => {
  const topic = await idTopic({ partitions: 2 });
  const retry = () => topic.send({ sequence: 1 }, 7);
  expect(await retry()).toBe('stored 0/1');
  await topic.delete('a');
  expect(await retry()).toBe('duplicate 0/1');
  await topic.move('a', 1);
  expect(await retry()).toBe('duplicate 0/1 in 0@1');
});

describe('an id that a paused subscription has held beyond its window', () => {
  async function held(options: Parameters<typeof idTopic>[0], moves = false) {
    const topic = await idTopic(options);
    topic.at().definitions.change(1, { paused: true });
    await topic.send(X);
    if (moves) await topic.move('a', 1);
    await topic.pass(3 * WINDOW);
    return topic;
  }

  it('ends after the deletion, as after a step', async () => {
    const topic = await held({});
    await topic.delete('a');
    await topic.pass(WINDOW / 2);
    expect(await topic.send(X)).toBe('repeat 0/1');
    await topic.pass(1.5 * WINDOW + 2_000);
    expect(topic.counts()).toEqual([0]);
  });

  it('ends in both partitions if its group has moved', async () => {
    const topic = await held({ partitions: 2 }, true);
    await topic.delete('a');
    await topic.delete('a', FIRST_STAY);
    await topic.pass(WINDOW / 2);
    expect(await topic.send(X)).toBe('repeat 0/1 in 0@1');
    await topic.pass(1.5 * WINDOW + 3 * ROUND);
    expect(topic.counts()).toEqual([0, 0]);
  });

  it("stops counting for the group's limit at the deletion", async () => {
    const topic = await held({ config: { groupIdsMax: 1, sharedIdsMax: 0 } });
    expect(await topic.send({ id: 'y' })).toBe('TOO_MANY_IDS');
    await topic.delete('a');
    expect(await topic.send({ id: 'y' })).toBe('stored 1/2');
  });

  it('stays if its message came after the deletion', async () => {
    const topic = await held({});
    await topic.delete('a');
    await topic.send({ id: 'y' });
    await topic.pass(4 * WINDOW);
    expect([topic.counts(), await topic.send({ id: 'y' })]).toEqual([[1], 'repeat 1/2']);
  });
});

describe('a deletion at feature level 10', () => {
  it("removes the group's ids, as the previous release does", async () => {
    const topic = await idTopic({ keepsDeletedIds: () => false });
    const runs = [X, { ...X, group: 'b' }];
    await topic.send(runs);
    await topic.delete('a');
    expect(await topic.send(runs)).toBe('stored 2/2, repeat 1/1');
  });

  it('is refused by a leader that may have missed the end of the upgrade', async () => {
    const topic = await idTopic({ keepsDeletedIds: () => false });
    await topic.send(X);
    topic.at().isCurrent = false;
    await expect(topic.delete('a')).rejects.toMatchObject({ code: 'NOT_READY' });
    expect(await topic.send(X)).toBe('repeat 0/1');
  });
});
