import { expect, it } from 'vitest';
import type { ApiContext } from '../../../src/api/context.ts';
import { Followers, GROUP_READS_MAX } from '../../../src/api/fetch/followers.ts';
import { settle } from '../../partition/setup.ts';

it('readers that wake together leave calls to their leader for others', async () => {
  const followers = new Followers({
    node: 1,
    leaders: { leader: () => ({ node: 2 }) },
  } as unknown as ApiContext);
  const running: (() => void)[] = [];
  const read = () => new Promise<void>((_, reject) => running.push(() => reject(new Error('refused'))));
  const reads = Promise.allSettled(Array.from({ length: 10_000 }, () => followers.inTurn(7 as never, read)));
  for (let left = 10_000; left > 0; left -= GROUP_READS_MAX) {
    await settle();
    expect(running).toHaveLength(Math.min(left, GROUP_READS_MAX));
    for (const end of running.splice(0)) end();
  }
  expect(await reads).toHaveLength(10_000);
});
