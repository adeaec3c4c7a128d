/** Consumers that reach a new leader too early, twice, or only to leave. */
import { expect, it } from 'vitest';
import type { ResumedLease } from '../../../../src/contracts/consume.ts';
import type { Setup } from '../../setup.ts';
import { FakeConsumer } from './fake-consumer.ts';
import { consumer, nextLeader, produce, progress, subscribed, turn } from './subscribed.ts';

/** Attaches the session of `first` again. Null: its stream was opened before this node led. */
async function again(setup: Setup, leases: readonly ResumedLease[] | null): Promise<FakeConsumer> {
  const attached = new FakeConsumer('first').attach(setup.partition, 1, leases);
  await turn(setup);
  await turn(setup);
  return attached;
}

async function withOneLease(): Promise<{ setup: Setup; leases: readonly ResumedLease[] }> {
  const setup = await subscribed();
  const first = await consumer(setup, 'first');
  await produce(setup, 'a1');
  return { setup, leases: first.leases() };
}

it('tells a consumer that came too early to name its leases', async () => {
  const { setup, leases } = await withOneLease();
  await nextLeader(setup);
  expect((await again(setup, null)).attachment?.awaitsResume).toBe(true);
  expect((await again(setup, leases)).attachment?.awaitsResume).toBe(false);
});

it('tells a consumer whose stream broke to name its leases', async () => {
  const { setup, leases } = await withOneLease();
  expect((await again(setup, null)).attachment?.awaitsResume).toBe(true);
  expect((await again(setup, leases)).attachment?.awaitsResume).toBe(false);
});

it('does not wait for a consumer that has left', async () => {
  const { setup } = await withOneLease();
  await nextLeader(setup);
  const first = await again(setup, null);
  const second = await consumer(setup, 'second');
  expect(second.contents()).toEqual([]);
  void first.attachment?.detach('clean');
  await progress(setup);
  expect(second.contents()).toEqual(['a:1']);
});

it.each(['the same', 'a new'])(
  'resumes a lease again if the answer of %s leader was lost',
  async (leader) => {
    const { setup, leases } = await withOneLease();
    if (leader === 'a new') await nextLeader(setup);
    await again(setup, leases);
    const second = await consumer(setup, 'second');
    const last = await again(setup, leases);
    expect(last.events).toMatchObject([{ type: 'held', group: 'a' }]);
    expect([...last.contents(), ...second.contents()]).toEqual([]);
  },
);
