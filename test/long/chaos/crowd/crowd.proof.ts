import { expect, it } from 'vitest';
import { besideCrowd, MEMORY_MEBIBYTES_MAX } from './crowd.ts';

it('a producer does not notice unread streams, idle connections, cancelled calls and garbage', async () => {
  const crowd = { readers: 60, idle: 300, floods: 2, garbage: 2 };
  const { alone, beside, ended } = await besideCrowd(crowd, 5);
  console.log(JSON.stringify({ alone, beside }));
  expect(ended).toEqual([]);
  expect(beside.failed).toEqual([]);
  expect(beside.livezFailed).toEqual([]);
  expect(beside.memory - alone.memory).toBeLessThan(MEMORY_MEBIBYTES_MAX);
});
