import { describe, expect, test } from 'vitest';
import { RUN_STORED } from '../../../src/contracts/cluster.ts';
import { COMMAND_END, encodeForget } from '../../../src/partition/state/command.ts';
import { cancel, commit, enqueue, propose, set, stored } from '../leader/append/timing.ts';
import { remove } from '../leader/dispatch/subscribed.ts';
import { receipt, replay, type Setup } from '../setup.ts';
import { answered, awake, IDLE, pass, proposeSleep, send, sleep, withGroups } from './sleeping.ts';

const LATER = [{ changes: [set('t', 2 * IDLE)] }];

describe('a group with a timer', () => {
  test.each(['sleeps', 'ends'])('%s only when the timer is gone', async (how) => {
    const setup = await withGroups('ab');
    await commit(setup, LATER);
    if (how === 'ends') await remove(setup, 2);
    await pass(setup, IDLE);
    expect(awake(setup, 'ab')).toBe('a');
    const { proposed } = setup.shard;
    await pass(setup, 2_000);
    expect(setup.shard.proposed).toBe(proposed);
    await commit(setup, [{ changes: [cancel('t')] }]);
    await sleep(setup);
  });

  test('outlasts an end command', async () => {
    const setup = await withGroups('ab');
    await commit(setup, LATER);
    const ends = [0, 1].map((group) => ({ group, routeEpoch: 1, lastSequence: 1 }));
    setup.shard.push('command', encodeForget(ends, COMMAND_END));
    setup.shard.commit();
    expect(awake(setup, 'ab')).toBe('a');
  });

  test.each([
    ['slept', sleep],
    ['was going to sleep', proposeSleep],
  ])('fires if it %s before', async (_, prepare) => {
    const setup = await withGroups('bca');
    await prepare(setup);
    await answered(setup, enqueue(setup, LATER));
    await pass(setup, 2 * IDLE + 100);
    expect(await stored(setup, 'a')).toEqual(['a:x', 'a!t']);
  });
});

describe('a group remembers the producer of a placeholder', () => {
  const PLACEHOLDER = [{ sequence: 1, changes: [cancel('t')] }];

  async function expectKnown(setup: Setup): Promise<void> {
    expect(await send(setup, { group: 'a', sequence: 2 }, 9)).toMatchObject({
      status: [RUN_STORED],
      errors: [],
    });
  }

  test.each(['sleep', 'end'])('that is in flight when the group could %s', async (how) => {
    const setup = await withGroups('a');
    if (how === 'end') await remove(setup, 1);
    void propose(setup, PLACEHOLDER, 9);
    await pass(setup, IDLE, false);
    await expectKnown(setup);
  });

  test('that woke it, through its next sleep', async () => {
    const setup = await withGroups('a');
    await sleep(setup);
    await answered(setup, enqueue(setup, PLACEHOLDER, 9));
    await sleep(setup);
    await expectKnown(setup);
  });

  test('that came in an image after this replica had woken the group', async () => {
    const setup = await withGroups('a');
    const { partition, shard } = setup;
    await sleep(setup);
    // A refused run wakes the group, and changes nothing.
    receipt(await answered(setup, enqueue(setup, [{ sequence: 7 }], 8)));
    void propose(setup, PLACEHOLDER, 9);
    shard.lose();
    shard.jump();
    shard.committed = shard.log.length;
    partition.state.restore(replay(shard).image());
    shard.leadConfirmed();
    await sleep(setup);
    await expectKnown(setup);
  });
});
