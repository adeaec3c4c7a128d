import { beforeEach, describe, expect, test } from 'vitest';
import { routeOf, type TopicId } from '../../../src/contracts/cluster.ts';
import { decodeCommand, encodeCommand, groupColumns } from '../../../src/meta/command-codec.ts';
import type { SleepSearch } from '../../../src/meta/model.ts';
import { MetaFormatError } from '../../../src/runtime/json.ts';
import { FakeMetaShard, imageBytes, registerNodes, topicCommand, utf8 } from '../fakes.ts';

let meta: FakeMetaShard;
let topic: TopicId;

const route = (group: string) => routeOf(meta.state(1), topic, group);
const epochOf = (group: string): number => route(group)?.epoch ?? 0;
const columns = (groups: string) => [groupColumns(topic, [...groups].map(utf8))];
const assign = (groups: string, search?: SleepSearch) =>
  ({ type: 'assignRoutes', topics: columns(groups), ...(search && { searches: [search] }) }) as const;
const sleep = (groups: string, partition = 0, sleepIndex = 9) =>
  ({
    type: 'sleepRoutes',
    topics: columns(groups),
    epochs: [...groups].map(epochOf),
    partition,
    sleepIndex,
  }) as const;

beforeEach(() => {
  meta = new FakeMetaShard(1);
  registerNodes(meta, 3);
  meta.run(topicCommand('orders', 2, 3));
  topic = meta.state(1).topic('orders')?.id as TopicId;
  for (const group of 'abc') meta.run(assign(group));
});

describe('the routes of sleeping groups', () => {
  test('leave a sleep progress that only rises', () => {
    const epoch = epochOf('c');
    for (const command of [sleep('c', 0, 9), sleep('b', 1, 4), sleep('a', 0, 7)]) meta.run(command);
    expect(meta.state(1).routeCount(topic)).toBe(0);
    expect(meta.state(1).sleepProgress(topic)).toEqual({ epoch, indexes: [9, 4] });
  });

  test('stay if the group is moving or has a newer epoch', () => {
    meta.run({
      type: 'moveGroups',
      topic,
      groups: ['a'],
      to: route('a')?.partition === 0 ? 1 : 0,
      token: 't',
      time: 1,
    });
    meta.run({ ...sleep('abc'), epochs: [epochOf('a'), epochOf('b') - 1, epochOf('c')] });
    expect([...'abc'].filter(route)).toEqual(['a', 'b']);
  });

  test.each([0, 1])('come back with their epoch and partition %i', (partition) => {
    const epoch = epochOf('a');
    meta.run(sleep('a'));
    const since = meta.state(1).routeEpochMax;
    meta.run(assign('xa', { since, found: { 1: [partition, epoch] } }));
    expect(route('a')).toEqual({ partition, epoch });
    expect(epochOf('x')).toBeGreaterThan(since);
  });

  test('are not assigned anew by a search that is out of date or missing', () => {
    const late = assign('x', { since: meta.state(1).routeEpochMax, found: {} });
    meta.run(assign('x'));
    for (const command of [sleep('x'), late, assign('x')]) meta.run(command);
    expect(route('x')).toBeUndefined();
  });

  test('have commands that survive encoding', () => {
    for (const command of [
      sleep('ab'),
      { ...assign('xü', { since: 9, found: { 1: [1, 7] } }), together: true },
    ]) {
      const bytes = encodeCommand(command);
      expect(decodeCommand(bytes)).toEqual(command);
      for (let end = 2; end < bytes.length; end++)
        expect(() => decodeCommand(bytes.subarray(0, end))).toThrow(MetaFormatError);
    }
  });

  test('have their sleep progress in the image from the first sleep on', () => {
    const [state, copy] = [meta.state(1), new FakeMetaShard(1).state(1)];
    expect(imageBytes(state).includes('sleepMarks')).toBe(false);
    meta.run(sleep('a'));
    copy.restore([...state.image()]);
    expect(copy.sleepProgress(topic)?.indexes).toEqual([9, 0]);
    expect(imageBytes(copy)).toEqual(imageBytes(state));
  });
});
