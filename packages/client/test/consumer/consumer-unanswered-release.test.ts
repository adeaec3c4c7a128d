import { describe, expect, it } from 'vitest';
import { losses, setUp } from './consumer-setup.ts';
import type { FakeStream } from './fake-consume-stream.ts';

/** A consumer that closes while it handles the first of a group's two messages. */
async function closing() {
  const scene = setUp(1);
  const { clock, subscriptions, consumer, publish } = scene;
  publish(2, 1);
  const member = consumer();
  const lost = losses(member);
  const running = member.run(() => new Promise<void>((resolve) => clock.schedule(20, resolve)));
  await clock.pass(15);
  const closed = Promise.allSettled([running, member.close()]);
  return { ...scene, lost, closed, stream: subscriptions.streams[0] as FakeStream };
}

/** The same, with a leader that reads nothing more while its connection is still open. */
async function unheard() {
  const scene = await closing();
  scene.stream.over = true;
  await scene.clock.pass(50);
  expect(scene.subscriptions.settled(0, 'g0')).toBe(0);
  scene.stream.over = false;
  return scene;
}

describe('Consumer, whose leader crashes before it has answered a release', () => {
  it('sends the acknowledgement before the release again', async () => {
    const { clock, subscriptions, lost, closed } = await unheard();
    subscriptions.breakNode('n:1');
    expect(await clock.until(closed)).toMatchObject([{ status: 'fulfilled' }, { status: 'fulfilled' }]);
    expect(subscriptions.group(0, 'g0')).toMatchObject({ settled: 1, failures: 0 });
    expect(lost).toEqual([]);
  });

  it('reports an unclean end if no leader comes', async () => {
    const { clock, subscriptions, closed } = await unheard();
    subscriptions.down.add('n:1');
    subscriptions.breakNode('n:1');
    const [ran] = await clock.until(closed);
    expect(ran).toMatchObject({ status: 'rejected', reason: { code: 'DEADLINE' } });
  });

  it('leaves the group to its next holder if the release has taken effect', async () => {
    const { clock, subscriptions, consumer, closed, stream } = await closing();
    subscriptions.answerMilliseconds = 'never';
    const handled: number[] = [];
    const other = consumer();
    void other.run(async ({ sequence }) => {
      handled.push(sequence);
      await new Promise<void>((resolve) => clock.schedule(3_000, resolve));
    });
    await clock.pass(100);
    expect([handled, stream.rows]).toEqual([[2], 2]);
    subscriptions.answerMilliseconds = 1;
    subscriptions.breakNode('n:1');
    expect(await clock.until(closed)).toMatchObject([{ status: 'fulfilled' }, { status: 'fulfilled' }]);
    await clock.pass(4_000);
    expect(handled).toEqual([2]);
    expect(subscriptions.group(0, 'g0')).toMatchObject({ settled: 2, failures: 0 });
    await clock.until(other.close());
  });
});
