/** A quiet topic gets 200 sends a second, while another process loads another topic. */
import { setTimeout as sleep } from 'node:timers/promises';
import { percentile } from '../../support/statistics.ts';
import { Deployment } from '../own/deployment.ts';
import type { OwnRow } from '../own/own-row.ts';

const QUIET_WARM_UP_SECONDS = 4;
const LOUD_WARM_UP_SECONDS = 4;
const QUIET_ALONE_SECONDS = 1;
/** With and without the quiet topic, so that the two rates have the same share of ramp-up. */
const LOUD_SECONDS = 2;

export const NEIGHBOUR_ROWS: readonly OwnRow[] = [
  beside('bulk', 'bulk'),
  beside('timers', 'timers'),
  beside('replay', 'a replay', 1_000_000),
];

function beside(load: 'bulk' | 'timers' | 'replay', title: string, backlog = 0): OwnRow {
  return {
    name: `beside-${load}`,
    items: backlog,
    lines: () => ({
      results: [
        [`a quiet topic beside ${title}: p50 in ms`, 'p50', 'p50 alone'],
        [`a quiet topic beside ${title}: p99 in ms`, 'p99', 'p99 alone'],
        [`${title} beside the quiet topic`, 'rate', 'rate alone'],
        [`${title} alone`, 'rate alone'],
      ],
    }),
    async open(setting) {
      const deployment = await Deployment.startEmpty(setting);
      const [quiet, loud] = await Promise.all([deployment.client(), deployment.rateClient()]);
      let turns = 0;
      let topic = 'loud';
      for (const name of ['quiet', topic]) await quiet('create', { name });
      await loud('fill', topic, setting.items);
      await quiet('warmUp', 'quiet', QUIET_WARM_UP_SECONDS * setting.warmUpFactor);
      await loud(load, topic, LOUD_WARM_UP_SECONDS * setting.warmUpFactor);

      const watch = async <T>(work: () => Promise<T>): Promise<{ result: T; p50: number; p99: number }> => {
        await quiet('beginSteady', 'quiet');
        const result = await work();
        const times = (await quiet('endSteady')).map(([, milliseconds]) => milliseconds);
        return { result, p50: percentile(times, 50), p99: percentile(times, 99) };
      };
      const run = (): Promise<number> => loud(load, topic, LOUD_SECONDS);
      return {
        async turn() {
          // Timers stay in memory, and would make each round slower than the one before.
          if (load === 'timers') {
            await quiet('delete', topic);
            topic = `loud-${++turns}`;
            await quiet('create', { name: topic });
          }
          // This comes first, because nodes may hold a load back for a while after a quiet send.
          const rateAlone = await run();
          await setting.disk.settle();
          const alone = await watch(() => sleep(QUIET_ALONE_SECONDS * 1000));
          const { result: rate, p50, p99 } = await deployment.profiled(load, () => watch(run));
          return { p50, p99, 'p50 alone': alone.p50, 'p99 alone': alone.p99, rate, 'rate alone': rateAlone };
        },
        close: () => deployment.destroy(),
      };
    },
  };
}
