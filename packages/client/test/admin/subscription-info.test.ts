import { expect, it } from 'vitest';
import { START } from '../../src/admin/subscription-info.ts';
import { Cluster } from '../../src/cluster.ts';

const WRONG = [{ offset: -1 }, { offset: 0.5 }, { time: -1 }, { time: new Date('no time') }];

it.each(WRONG)('says that %j is no start', (start) => {
  expect(() => START(start, 'start')).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
});

it.each(WRONG)('rejects a reset to %j instead of throwing at once', async (start) => {
  const cluster = new Cluster({ endpoints: ['127.0.0.1:1'] });
  let reset: Promise<unknown> | null = null;
  expect(() => {
    reset = cluster.admin.subscriptions.reset('t', 's', start);
  }).not.toThrow();
  await expect(reset).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  cluster.close();
});
