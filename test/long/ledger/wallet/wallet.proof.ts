import { expect, it } from 'vitest';
import { walletSoak } from './wallet-soak.ts';

it('wallets stay exact and none is parked, with kills, repeats, bad requests and a deploy', async () => {
  const { counts, problems } = await walletSoak(0);
  expect(problems, JSON.stringify(counts)).toEqual([]);
}, 300_000);
