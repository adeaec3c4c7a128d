import { expect, it } from 'vitest';
import { COMMAND_SEAL } from '../../src/partition/group-move.ts';
import { store } from './appending.ts';
import { batch } from './batches.ts';
import { receipt, type Setup, settle, setUp } from './setup.ts';
import { pass, turn } from './subscription/subscribed.ts';

const INTERVAL = 1_000;
const NOBODY = { id: 0, epoch: 0 };

/** A leading partition that these routes lead to. */
async function withRoutes(epochs: Record<string, number>): Promise<Setup> {
  const list = () => Object.entries(epochs).map(([group, epoch]) => ({ group, epoch }));
  const routes = { count: () => list().length, list };
  const setup = await setUp({}, {}, { cleanupIntervalMs: INTERVAL }, { partition: 0, routes });
  setup.shard.leadConfirmed();
  return setup;
}

const removed = ({ removedRoutes }: Setup): string[] =>
  removedRoutes.map(({ name }) => `${Buffer.from(name)}`);

function send({ clock, partition }: Setup, group: string, routeEpoch: number) {
  const answer = partition.append(batch([{ group, routeEpoch, values: ['x'] }]), clock.time + 10_000);
  clock.turn();
  return answer;
}

it('removes a route without a record when two rounds have seen it, and refuses it from then on', async () => {
  const setup = await withRoutes({ used: 1, unused: 2 });
  await store(setup, [{ group: 'used', routeEpoch: 1, values: ['x'] }], NOBODY);
  await pass(setup, INTERVAL);
  expect(removed(setup)).toEqual([]);
  await pass(setup, INTERVAL);
  expect(removed(setup)).toEqual(['unused']);
  const answers = [send(setup, 'unused', 2), send(setup, 'used', 1)];
  await turn(setup);
  const errors = (await Promise.all(answers)).map((answer) => receipt(answer).errors);
  expect(errors).toMatchObject([[{ code: 'STALE_ROUTE' }], []]);
});

it('removes an ended route in its first round, and keeps that of a group that moves', async () => {
  const setup = await withRoutes({ moving: 1, ended: 2 });
  await store(setup, [{ group: 'moving', routeEpoch: 1, values: ['x'] }], NOBODY);
  const routes = [
    { group: 'moving', routeEpoch: 1 },
    { group: 'ended', routeEpoch: 2 },
  ];
  const sealed = setup.partition.administration.seal(routes, setup.clock.time + 1_000);
  await turn(setup);
  await sealed;
  await pass(setup, INTERVAL);
  expect(removed(setup)).toEqual(['ended']);
});

it('keeps a route whose first message is on its way, and stores none behind the closing command', async () => {
  const setup = await withRoutes({ early: 1, late: 2 });
  await pass(setup, INTERVAL);
  const early = send(setup, 'early', 1);
  setup.clock.advance(INTERVAL);
  await settle();
  expect(setup.shard.log.at(-1)?.data[1]).toBe(COMMAND_SEAL);
  const late = send(setup, 'late', 2);
  await turn(setup);
  expect(receipt(await early).errors).toEqual([]);
  expect(receipt(await late).errors).toMatchObject([{ code: 'STALE_ROUTE' }]);
  expect(removed(setup)).toEqual(['late']);
});
