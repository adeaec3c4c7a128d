import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { nextLeader, produce, progress } from '../dispatch/subscribed.ts';
import { withSteps } from './stepper.ts';

const QUESTION = {
  subscription: 1,
  prefix: '',
  from: 0,
  routeEpoch: 0,
  arrivals: false,
  limit: 9,
  bytesMax: 99,
};

/** The states of a and b lie in one entry, and that of c in another. No entry is in the cache. */
async function withColdStates() {
  const { setup, one, call } = await withSteps();
  for (const messages of ['a1 b1', 'c1']) {
    await produce(setup, messages);
    for (const message of messages.split(' ')) one.step(message.toUpperCase());
    await progress(setup);
  }
  await nextLeader(setup);
  const command = setup.source.command.bind(setup.source);
  const reads: number[] = [];
  const watch = (read = command) => {
    setup.source.command = (index) => {
      reads.push(index);
      return read(index);
    };
  };
  watch();
  const page = async (changes = {}) => {
    const { states, next } = await call('statePage', { ...QUESTION, ...changes });
    const texts = states.map(
      ({ group, stored, isDamaged }) => `${group}=${isDamaged ? '?' : Buffer.from(stored)}`,
    );
    return { states: texts, next };
  };
  return { setup, command, reads, watch, page };
}

describe('a page of states', () => {
  it('reads each entry once, and leaves the cache as it is', async () => {
    const { page, reads } = await withColdStates();
    expect(await page()).toEqual({ states: ['a=A1', 'b=B1', 'c=C1'], next: 0 });
    expect(reads).toHaveLength(2);
    expect((await page({ prefix: 'c' })).states).toEqual(['c=C1']);
    expect(reads).toHaveLength(3);
  });

  it.each([{ limit: 2 }, { bytesMax: 3 }])('ends at %o, and the next one continues', async (bound) => {
    const { page } = await withColdStates();
    const { states, next } = await page(bound);
    expect(states).toEqual(['a=A1', 'b=B1']);
    expect(await page({ ...bound, from: next })).toEqual({ states: ['c=C1'], next: 0 });
  });

  it('marks the states of a damaged entry, and has the others', async () => {
    const { page, command, reads, watch } = await withColdStates();
    const lost = new RefusalError('RECORDS_DAMAGED', 'lost');
    watch((index) => (index === reads[0] ? Promise.reject(lost) : command(index)));
    expect((await page()).states).toEqual(['a=?', 'b=?', 'c=C1']);
  });

  it('is refused while an entry is missing on this replica', async () => {
    const { page, watch } = await withColdStates();
    watch(async () => null);
    await expect(page()).rejects.toMatchObject({ code: 'NOT_READY' });
  });
});
