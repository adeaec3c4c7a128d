import { describe, expect, it } from 'vitest';
import { type AppendBatch, RUN_DUPLICATE, RUN_REFUSED } from '../../../../src/contracts/cluster.ts';
import { batch } from '../../batches.ts';
import { definition } from '../../fake-definitions.ts';
import type { Setup } from '../../setup.ts';
import { deadline } from '../../sleep/sleeping.ts';
import { P1 } from '../append/appending.ts';
import { cancel, commit, enqueue, set } from '../append/timing.ts';
import { consumer, nextLeader, pass, pin, produce, progress, restart, turn } from '../dispatch/subscribed.ts';
import { withSteps } from '../steps/stepper.ts';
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
  reject,
  waiting,
  withSegments,
} from './retained.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

const one = (group: string, bytes = 1): AppendBatch => batch([{ group, values: [':'.padEnd(bytes, 'x')] }]);

const append = async (setup: Setup, sent: AppendBatch) =>
  (await Promise.all([setup.partition.append(sent, deadline(setup)), turn(setup)]))[0];

/** The text of the refusal; null: the batch is stored. */
async function refusal(
  setup: Setup,
  sent: AppendBatch = one('z'),
  code = 'BACKLOG_FULL',
): Promise<string | null> {
  const answer = await append(setup, sent);
  expect(answer).toMatchObject(answer.type === 'refusal' ? { code, notApplied: true } : { errors: [] });
  return answer.type === 'refusal' ? answer.message : null;
}

async function full(...options: Parameters<typeof parked>): Promise<Setup> {
  const setup = await parked(...options);
  limit(setup, { retentionBytes: 10 });
  await checked(setup);
  return setup;
}

it('with a limit of 128 MiB and one parked group, refuses sends before 200 MiB, until the repair', async () => {
  const setup = await parked();
  withSegments(setup, 64 * MIB);
  limit(setup, { retentionBytes: 128 * MIB, compress: 0 });
  const worker = await consumer(setup, 'two');
  worker.grant(1_000, 1e9);
  const large = one('c', MIB);
  // No time passes, so no periodic check helps.
  while (setup.partition.storedBytes < 200 * MIB && (await refusal(setup, large)) === null) worker.ackAll();
  expect(setup.partition.storedBytes / MIB).toBeGreaterThan(127);
  expect(setup.partition.storedBytes / MIB).toBeLessThan(140);
  await drain(setup, worker);
  expect(await refusal(setup)).toBe(
    'partition 0 of topic "orders" is at its size limit of 134 MB, because subscription "s1" has not settled a message of group "b". ' +
      'The group is parked. Fix the cause, and run: npx seriatim group resolve orders s1 b --retry. ' +
      'Or raise the limit: npx seriatim topic alter orders --retention-bytes SIZE',
  );
  await act(setup, 'b', 'retry');
  await drain(setup, worker);
  await pass(setup, 20);
  expect(await refusal(setup)).toBeNull();
  expect(worker.contents().slice(-3)).toEqual(['b:2', 'b:3', 'z:']);
}, 30_000);

describe('a partition at its size limit', () => {
  it('refuses the first send to a new leader, and reports it', async () => {
    const setup = await full();
    setup.shard.lose();
    setup.shard.leadConfirmed();
    expect(await refusal(setup)).toContain('subscription "s1"');
    expect(kept(setup)).toMatchObject({ group: 'b', refuses: true });
  });

  it('counts the entries that are not committed yet', async () => {
    const setup = await parked();
    limit(setup, { retentionBytes: 10 * KIB });
    const answers = Array.from({ length: 15 }, () => {
      const answer = setup.partition.append(one('c', 4 * KIB - 100), deadline(setup));
      setup.clock.turn();
      return answer;
    });
    await turn(setup);
    const types = (await Promise.all(answers)).map(({ type }) => type);
    expect([types.lastIndexOf('receipt'), types.indexOf('refusal')]).toEqual([2, 3]);
  });

  it('refuses messages without a group, and a first message that travels with its route', async () => {
    const setup = await full();
    expect(await refusal(setup, one(''))).not.toBeNull();
    expect(setup.partition.appendAhead(one('n'), 1, deadline(setup))).toBeNull();
    expect(setup.partition.highWatermark).toBe(5);
  });

  it('gives a repeated send its receipt, and lets no later send overtake a refused one', async () => {
    const setup = await parked();
    const run = (group: string, sequence: number) => ({ group, sequence, values: [':x'] });
    await append(setup, batch([run('p', 1), run('q', 1)], P1));
    limit(setup, { retentionBytes: 10 });
    expect(await append(setup, batch([run('p', 1), run('q', 2)], P1))).toMatchObject({
      status: [RUN_DUPLICATE, RUN_REFUSED],
      firstOffset: [5, 0],
      errors: [{ run: 1, code: 'BACKLOG_FULL' }],
    });
    limit(setup, { retentionBytes: MIB });
    expect(await append(setup, batch([run('q', 3)], P1))).toMatchObject({
      errors: [{ code: 'SEQUENCE_GAP' }],
    });
    expect(await append(setup, batch([run('q', 2)], P1))).toMatchObject({ firstSequence: [2], errors: [] });
  });

  it('takes emits, dead letters and fired timers', async () => {
    const setup = await parked({}, { sendsDeadLetters: (id) => id === P1.id });
    await commit(setup, [{ changes: [set('t', 500)] }]);
    limit(setup, { retentionBytes: 10 });
    expect(await refusal(setup)).not.toBeNull();
    expect(
      await refusal(setup, { ...one('e'), forwarded: { source: 's', first: [1], last: [1] } }),
    ).toBeNull();
    expect(await refusal(setup, batch([{ group: 'd', sequence: 1, values: [':x'] }], P1))).toBeNull();
    await pass(setup, 500);
    expect(setup.partition.highWatermark).toBe(8);
  });

  it('lets a producer cancel a timer, but not set one', async () => {
    const setup = await parked();
    await commit(setup, [{ changes: [set('t', 500)] }]);
    limit(setup, { retentionBytes: 10 });
    const [answer] = await Promise.all([enqueue(setup, [{ changes: [set('u', 500)] }]), turn(setup)]);
    expect(answer).toMatchObject({ code: 'BACKLOG_FULL' });
    expect(await commit(setup, [{ changes: [cancel('t')] }])).toMatchObject({ errors: [] });
    await pass(setup, 500);
    expect(setup.partition.highWatermark).toBe(5);
  });

  it.each([
    ['a new subscription', 2, 1],
    ['a reset', 1, 2],
  ])('gives %s the whole limit beside the history that it starts with', async (_, id, generation) => {
    const setup = await waiting();
    limit(setup, { retentionBytes: 10 * KIB, compress: 0 });
    const worker = await consumer(setup, 'one');
    for (let sent = 0; sent < 20; sent++) {
      await append(setup, one('a', KIB));
      await drain(setup, worker);
    }
    await leave(setup, worker);
    await checked(setup);
    setup.definitions.set(definition(id, { generation, retainUnread: true }));
    await pin(setup, id, generation);
    await restart(setup);
    withSegments(setup);
    let stored = 0;
    while (stored < 30 && (await refusal(setup, one('a', KIB))) === null) stored++;
    expect(stored).toBe(10);
  });

  it('goes on refusing after a reset that keeps the backlog', async () => {
    const setup = await full();
    setup.definitions.change(ID, { generation: 2 });
    await pin(setup, 1, 2);
    await pass(setup, 1_000);
    expect(await refusal(setup)).toContain('subscription "s1"');
  });

  it('takes sends before the upgrade is finished, and still reports the ratio', async () => {
    const setup = await full({}, { hasExpiryLevel: () => false });
    expect(await refusal(setup)).toBeNull();
    expect(kept(setup)?.sizeRatio).toBeGreaterThan(1);
    expect(kept(setup)?.refuses).toBe(false);
    setup.isSpaceLow = true;
    await pass(setup, 1_000);
    expect(await refusal(setup, one('z'), 'DISK_FULL')).toMatch(
      /^disk space is low, .* beyond its size limit of 10 bytes/,
    );
  });

  it('takes sends again when the subscription is deleted, or its messages have expired', async () => {
    const deleted = await full();
    expect(await refusal(deleted)).not.toBeNull();
    deleted.definitions.remove(ID);
    await pass(deleted, 20);
    expect(await refusal(deleted)).toBeNull();
    const expiring = await full({ retainUnread: false, expireAfterMilliseconds: 60_000 });
    expect(await refusal(expiring)).not.toBeNull();
    await checked(expiring, 60_000);
    expect(await refusal(expiring)).toBeNull();
  });

  it('takes sends again within milliseconds whenever a slow consumer has made room', async () => {
    const setup = await waiting();
    limit(setup, { retentionBytes: 10 * KIB });
    const worker = await consumer(setup, 'one');
    while ((await refusal(setup, one('a', KIB))) === null);
    for (let round = 0; round < 20; round++) {
      for (const message of worker.open.slice(0, 2)) worker.ack(message);
      await progress(setup);
      await progress(setup);
      let stored = 0;
      while ((await refusal(setup, one('a', KIB))) === null) stored++;
      expect(stored).toBeGreaterThanOrEqual(1);
      expect(worker.open.length).toBeLessThanOrEqual(11);
    }
  });
});

describe('a partition below its size limit takes sends', () => {
  it('if a group falls behind whose last message is long ago', async () => {
    const setup = await waiting();
    limit(setup, { retentionBytes: 10 * KIB });
    const worker = await consumer(setup, 'one');
    await produce(setup, 'a1');
    for (let sent = 0; sent < 60; sent++) {
      if (sent === 55) await produce(setup, 'a2');
      if (sent === 55) worker.postpone(worker.open.at(-1), 60_000);
      await drain(setup, worker);
      expect(await refusal(setup, one('c', KIB))).toBeNull();
    }
  });

  it('if live states are larger than the limit', async () => {
    const { setup, one: stepper } = await withSteps({}, {}, { retentionBytes: 4 * KIB, compress: 0 });
    withSegments(setup);
    await produce(setup, 'a1 b1 c1 d1');
    stepper.open.shift();
    while (stepper.open.length > 0) stepper.step('x'.repeat(8 * KIB));
    await checked(setup);
    expect(kept(setup)).toMatchObject({ group: 'a', refuses: false });
    expect(await refusal(setup)).toBeNull();
  });
});

describe('while disk space is low', () => {
  it.each([true, false])('a partition with overdue messages refuses sends (upgraded: %s)', async (level) => {
    const setup = await parked({}, { hasExpiryLevel: () => level });
    setup.isSpaceLow = true;
    limit(setup, { retentionMs: 1e9 });
    expect(await refusal(setup)).toBeNull();
    await outlast(setup);
    await checked(setup);
    const code = level ? 'BACKLOG_FULL' : 'DISK_FULL';
    expect(await refusal(setup, one('z'), code)).toMatch(
      /^disk space is low, .* beyond its retention of .* group "b"/,
    );
    expect(kept(setup)).toMatchObject({ overdue: 4, refuses: true });
    setup.isSpaceLow = false;
    await pass(setup, 20);
    expect(await refusal(setup)).toBeNull();
  });

  it('a partition takes sends if its overdue messages are settled or have expired', async () => {
    const setup = await parked({ retainUnread: false });
    setup.isSpaceLow = true;
    await outlast(setup);
    expect(await refusal(setup)).toBeNull();
  });
});

describe('the remedy', () => {
  type Arrange = (setup: Setup, group: string) => Promise<unknown>;
  const attached: Arrange = (setup) => consumer(setup, 'one');
  const rejected: Arrange = async (setup, group) => {
    const worker = await consumer(setup, 'one');
    reject(worker, group);
    await leave(setup, worker);
  };
  const failed: Arrange = async (setup) => {
    const worker = await consumer(setup, 'one');
    worker.nack(worker.open[0], 60_000);
  };
  it.each<[string, string, Arrange]>([
    [
      'Start a worker. If nobody needs the subscription: npx seriatim subscription delete orders s1',
      'a',
      turn,
    ],
    ['npx seriatim subscription lag orders s1', 'a', attached],
    ['retrying. To see why: npx seriatim group explain orders s1 a', 'a', failed],
    ['npx seriatim subscription resume orders s1 --group a', 'a', (setup) => act(setup, 'a', 'pause')],
    ['subscription is paused', 'a', async (setup) => setup.definitions.change(ID, { paused: true })],
    ['group "$(x) \\"y\\"\\n"', '$(x) "y"\n', rejected],
    ["group resolve orders s1 '$(x)' --retry", '$(x)', rejected],
    ['group resolve --retry -- orders s1 --all', '--all', rejected],
    ["group resolve orders s1 '' --retry", '', rejected],
  ])('has the words %s', async (words, group, arrange) => {
    const setup = await waiting();
    await append(setup, one(group, 100));
    await arrange(setup, group);
    await progress(setup);
    limit(setup, { retentionBytes: 10 });
    await nextLeader(setup);
    expect(await refusal(setup)).toContain(words);
  });
});
