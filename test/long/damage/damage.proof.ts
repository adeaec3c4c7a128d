import { expect, it } from 'vitest';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { runDamage } from './damage.ts';
import { runIndexDamage } from './index-damage.ts';
import { runStateDamage } from './state-damage.ts';

it('loses nothing and serves no wrong byte while the files of one node after the other are damaged', async () => {
  const report = await runDamage({ rounds: 12, seed: TEST_SEED, log: () => {} });
  expect(report.problems).toEqual([]);
  expect(report.damages).toBe(12);
  expect(report.verdict.acknowledged).toBeGreaterThan(500);
  expect(report.reads).toBeGreaterThan(50);
}, 300_000);

it('uses no sequence twice while the indexes of sleeping groups are damaged', async () => {
  const report = await runIndexDamage(10, TEST_SEED);
  expect(report.problems).toEqual([]);
  expect(report.damages).toBeGreaterThanOrEqual(10);
}, 300_000);

it('loses no state of a sleeping group and bounds the disk while the indexes are damaged', async () => {
  const report = await runStateDamage(8, TEST_SEED);
  expect(report.problems).toEqual([]);
  expect(report.damages).toBeGreaterThanOrEqual(8);
}, 300_000);
