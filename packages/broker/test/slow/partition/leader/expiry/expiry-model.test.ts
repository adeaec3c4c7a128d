import fc from 'fast-check';
import { expect, it } from 'vitest';
import { AppendHeader } from '../../../../../src/partition/state/append-header.ts';
import {
  COMMAND_APPEND,
  COMMAND_END,
  encodeRemoveBefore,
} from '../../../../../src/partition/state/command.ts';
import { PartitionState } from '../../../../../src/partition/state/partition-state.ts';
import { batch, contents } from '../../../../partition/batches.ts';
import { replay, type Setup, settle, setUp } from '../../../../partition/setup.ts';

const GROUPS = ['a', 'b', 'c', 'd', 'e', 'f'];

/** Routes as the meta state would have them: an epoch is never given twice. */
class Routes {
  readonly #epochs = new Map<string, number>();
  #last = 0;

  epoch(group: string): number {
    const epoch = this.#epochs.get(group) ?? ++this.#last;
    this.#epochs.set(group, epoch);
    return epoch;
  }

  /** Removes what the partition wants removed, each route only if it is still the same. */
  remove({ removedRoutes }: Setup): void {
    for (const { name, epoch } of removedRoutes.splice(0)) {
      const group = Buffer.from(name).toString();
      if (this.#epochs.get(group) === epoch) this.#epochs.delete(group);
    }
  }
}

async function step(setup: Setup, routes: Routes, [choice, a]: readonly [number, number]): Promise<void> {
  const { clock, partition, shard } = setup;
  switch (choice) {
    case 0:
    case 1:
    case 2: {
      const group = GROUPS[a % GROUPS.length] as string;
      const producer = a % 3 === 0 ? undefined : { id: 20 + (a % 3), epoch: 1 };
      const run = { group, routeEpoch: routes.epoch(group), values: [`${a}`] };
      void partition.append(batch([{ ...run, sequence: producer === undefined ? 0 : 1 }], producer), 1e12);
      break;
    }
    case 3:
    case 4:
      shard.commit(Math.min(shard.log.length, shard.committed + 1 + (a % 4)));
      break;
    case 5: {
      if (!shard.leads) break;
      const { nextOffset: lowWatermark, appliedIndex } = partition.state;
      shard.push('command', encodeRemoveBefore({ timestamp: 1, lowWatermark, firstIndex: appliedIndex }));
      break;
    }
    case 6:
      if (a % 4 === 0) shard.lose(shard.committed + (a % 3));
      else if (!shard.leads) shard.lead();
      break;
    default:
      clock.wall += a * 40;
      clock.advance(a * 40);
  }
  clock.turn();
  await settle();
  shard.confirmReads(shard.leads);
  routes.remove(setup);
}

/** Follows the log by itself: which name a number stands for, and where each group is. */
function checkLog(setup: Setup): { readonly ended: number; readonly reused: number } {
  const header = new AppendHeader();
  const names = new Map<number, string>();
  const groups = new Map<string, { epoch: number; last: number }>();
  let reused = 0;
  let ended = 0;
  for (const { type, data } of setup.shard.log.slice(0, setup.shard.committed)) {
    if (type !== 'command') continue;
    if (data[1] === COMMAND_END) ended++;
    if (data[1] !== COMMAND_APPEND) continue;
    header.read(data);
    for (let at = 0; at < header.newGroups; at++) {
      const number = header.newGroup[at] as number;
      if (names.has(number)) reused++;
      names.set(number, Buffer.from(data.subarray(header.nameStart[at], header.nameEnd[at])).toString());
    }
    const values = contents([data.subarray(header.bodyStart)]);
    for (let run = 0; run < header.runs; run++) {
      const name = names.get(header.group[run] as number) ?? '';
      expect(values[run]?.startsWith(name), `${values[run]} is stored as ${name}`).toBe(true);
      const epoch = header.routeEpoch[run] as number;
      const known = groups.get(name) ?? { epoch: 0, last: 0 };
      const last = epoch > known.epoch ? 0 : known.last;
      expect(epoch).toBeGreaterThanOrEqual(known.epoch);
      expect(header.firstSequence[run]).toBe(last + 1);
      groups.set(name, { epoch, last: last + (header.count[run] as number) });
    }
  }
  return { ended, reused };
}

it('groups that end and begin again keep their order on every replica', async () => {
  const steps = fc.array(fc.tuple(fc.nat(8), fc.nat(60)), { minLength: 40, maxLength: 150 });
  let ended = 0;
  let reused = 0;
  await fc.assert(
    fc.asyncProperty(steps, fc.nat(100), async (list, imageAt) => {
      const setup = await setUp({}, {}, { groupTtlMs: 1_000, cleanupIntervalMs: 200 });
      const routes = new Routes();
      setup.shard.leadConfirmed();
      for (const one of list) await step(setup, routes, one);
      setup.shard.commit();
      const { shard, partition } = setup;
      const seen = checkLog(setup);
      ended += seen.ended;
      reused += seen.reused;
      const hash = partition.state.hash();
      expect(replay(shard).hash()).toBe(hash);
      const cut = Math.min(imageAt, shard.committed);
      const restarted = new PartitionState({ seed: 9, tailBytesMax: 10 });
      restarted.restore([...replay(shard, cut).image()]);
      restarted.apply(shard.log.slice(cut, shard.committed));
      expect(restarted.hash()).toBe(hash);
      partition.close();
    }),
    { numRuns: 400 },
  );
  // The test means nothing if groups hardly ever end, or no number is used again.
  expect([ended > 200, reused > 200], `${ended} ends, ${reused} reused`).toEqual([true, true]);
});
