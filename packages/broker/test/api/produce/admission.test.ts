import { expect, it } from 'vitest';
import { ManualClock, settle } from '../../../../testkit/test/support/manual-clock.ts';
import { Admission } from '../../../src/api/produce/admission.ts';
import { pause } from '../../../src/runtime/deadline.ts';

function setUp(commitMilliseconds = 4) {
  const clock = new ManualClock();
  const begun = clock.now();
  const node = { hasQuietTopic: true, storedLoad: 0 };
  const admission = new Admission(clock, {
    hasOther: () => node.hasQuietTopic,
    recentLoad: () => node.storedLoad,
  });
  const starts: string[] = [];
  /** Each letter is a slice. */
  const send = (letters: string, { topic = 1, producer = 1, size = 1, wait = 2_000 } = {}): void => {
    const slices = [...letters].map((letter) => ({
      size,
      load: 100,
      store: () => {
        starts.push(`${letter}${clock.now() - begun}`);
        return pause(clock, commitMilliseconds);
      },
    }));
    void admission.store(topic, producer, slices, wait);
  };
  /** Gives each slice with the time of its start. */
  const finish = async (): Promise<string> => {
    while (clock.step()) await settle();
    expect(admission.hasWaiting(1, 1)).toBe(false);
    return starts.join(' ');
  };
  return { admission, finish, node, send };
}

it('topics take turns, and so do the producers of a topic, with a rest after each slice', async () => {
  const { send, finish } = setUp();
  send('abc');
  send('mn', { producer: 2 });
  send('xy', { topic: 2 });
  expect(await finish()).toBe('a0 b8 x16 m24 y32 c40 n48');
});

it('slices overlap if their commits are slow', async () => {
  const { send, finish } = setUp(9_000);
  send('abc');
  expect(await finish()).toBe('a0 b15 c30');
});

it.each([
  [200, 'a0 b16'],
  [9_000, 'a0 b24'],
])('a node that stores a load of %d leaves time for the turns of other nodes', async (load, starts) => {
  const { send, finish, node } = setUp();
  node.storedLoad = load;
  send('ab');
  expect(await finish()).toBe(starts);
});

it('small slices share a turn', async () => {
  const { send, finish } = setUp();
  send('abcd', { size: 0.2 });
  expect(await finish()).toBe('a0 b0 c0 d8');
});

it('a request that has waited too long starts behind the earlier ones of its producer', async () => {
  const { send, finish } = setUp();
  send('abc');
  send('de', { wait: 5 });
  send('f');
  expect(await finish()).toBe('a0 b5 c5 d5 e5 f8');
});

it('all slices start when no topic is quiet any more', async () => {
  const { send, finish, node } = setUp();
  send('abc');
  node.hasQuietTopic = false;
  expect(await finish()).toBe('a0 b8 c8');
});

it('a slice that fails rejects its request, and the next one goes on', async () => {
  const { admission, send, finish } = setUp();
  const failing = { size: 1, load: 100, store: () => Promise.reject(new Error('broken')) };
  await expect(admission.store(1, 1, [failing], 1_000)).rejects.toThrow('broken');
  send('a');
  expect(await finish()).toBe('a0');
});
