import { RefusalError } from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import { Random } from '../../../src/simulation/random.ts';
import { HandlingRecord, throwUnlessDone } from '../../hand-over/handling-record.ts';
import { NAMES, withWorkScene } from '../work/simulated-worker.ts';

const GROUPS = 100;

it('a consumer loses no settlement when the node that relays its stream stops', () =>
  withWorkScene(
    { maxDeliveries: 100 },
    async ({ cluster, simulation, node, leader, follower, send, sleep, until }) => {
      const record = new HandlingRecord(() => simulation.world.scheduler.now, new Random('relay'), 0.3);
      const [target, relay] = [node(leader()), node(follower())];
      const opened = vi.spyOn(target.api, 'consume');
      opened.mockImplementationOnce((_, wire) => relay.api.consume(relay.caller, wire));
      await send(Array(GROUPS).fill('1'), (_, at) => `g${at}`);
      const consumer = cluster.consumer(NAMES);
      record.watch(consumer);
      let begun = 0;
      const running = consumer.run(
        async ({ group, attempt }) => {
          record.begin(group, 1, attempt);
          // The first handlers end around the moment at which the stream ends.
          await sleep(++begun <= GROUPS ? 950 + 2 * begun : 1);
          throwUnlessDone(record.end(group, 1));
        },
        { concurrency: GROUPS },
      );
      await until(() => begun === GROUPS);
      expect(relay.api.relay.streams).toBe(1);
      opened.mock.results[0]?.value.shutDown(new RefusalError('SHUTTING_DOWN', 'the node stops'));
      await until(() => record.counts.done === GROUPS);
      await consumer.close();
      await running;
      expect([record.violations, opened.mock.calls.length]).toEqual([[], 2]);
    },
  ));
