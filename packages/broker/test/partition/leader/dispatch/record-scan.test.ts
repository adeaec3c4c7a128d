import { describe, expect, it } from 'vitest';
import { store } from '../append/appending.ts';
import { consumer, pass, subscribed } from './subscribed.ts';

describe('groups that are behind', () => {
  it('share what is read: one entry holds messages of many groups', async () => {
    const setup = await subscribed({}, { deliveryBytesMax: 100 }, { tailBytesMax: 1 });
    const groups = Array.from({ length: 100 }, (_, number) => `g${number}`);
    const values = ['1', '2', '3', '4', '5', '6', '7', '8', '9', '10'];
    for (const value of values) {
      await store(
        setup,
        groups.map((group) => ({ group, values: [`:${value}`] })),
        { id: 0, epoch: 0 },
      );
    }
    const first = await consumer(setup, 'first');
    expect(first.all).toHaveLength(1_000);
    void first.attachment?.detach('broken');
    await pass(setup, 2_100);
    setup.source.groupReads = 0;
    const second = await consumer(setup, 'second');
    for (let round = 0; round < 500 && second.all.length < 1_000; round++) {
      second.grant(second.open.length);
      second.ackAll();
      await pass(setup, 10);
    }
    for (const group of groups) {
      const contents = second.contents().filter((content) => content.startsWith(`${group}:`));
      expect(contents).toEqual(values.map((value) => `${group}:${value}`));
    }
    expect(setup.source.groupReads).toBeLessThan(200);
  });
});
