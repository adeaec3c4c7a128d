import { beforeEach, expect, it } from 'vitest';
import type { IdGap } from '../../../../src/contracts/move.ts';
import { encodeSeal } from '../../../../src/partition/state/group-move.ts';
import { shrinkSizes } from '../../../../src/runtime/sizes.ts';
import { replay } from '../../setup.ts';
import { apply, entryOf, stateAfter } from '../../state/samples.ts';
import { idTopic, ROUND, WINDOW } from './sending.ts';

const IDS = [...'uvwxyz'];
const REPEATS = IDS.map((_, at) => `repeat ${at}/${at + 1} in 0@1`);

beforeEach(() => shrinkSizes(() => 2));

/** Group `a` has six ids in partition 0. The steps of a move lead to partition 1. */
async function hotGroup(options: Parameters<typeof idTopic>[0] = {}) {
  const topic = await idTopic({ partitions: 2, config: { groupIdsMax: 2 }, ...options });
  const { at, done, send } = topic;
  const moves = (partition: number) => at(partition).partition.administration;
  const deadline = (): number => at().clock.time + 5_000;
  async function sendAll(group = 'a'): Promise<string[]> {
    const answers = [];
    for (const id of IDS) answers.push(await send({ group, id }));
    return answers;
  }
  await sendAll();
  return {
    ...topic,
    sendAll,
    async install(epoch = 2) {
      const sealed = await done(moves(0).seal([{ group: 'a', routeEpoch: 1 }], deadline()));
      return (await done(moves(1).install(epoch, sealed, deadline()))) ?? [];
    },
    async carry(gap: IdGap, epoch = 2) {
      const piece = await done(moves(0).idPiece(gap, deadline()));
      return (await done(moves(1).installIds(epoch, piece, deadline())))?.from;
    },
  };
}

it('moves a group with more ids than a seal carries, there and back', async () => {
  const { move, send, sendAll } = await hotGroup();
  await move('a', 1);
  expect(await sendAll()).toEqual(REPEATS);
  for (const id of 'pq') await send({ id });
  await move('a', 0);
  expect([...(await sendAll()), await send({ id: 'q' })]).toEqual([...REPEATS, 'repeat 1/8 in 1@2']);
});

it('seals a piece with each command, also from an image, with the result of a single one', async () => {
  const { at, pass, send } = await hotGroup();
  await pass(WINDOW + 2_000);
  await send([{ id: 'p' }, { group: 'b', id: 'p' }]);
  const [whole, inPieces] = [replay(at().shard), replay(at().shard)];
  const routes = [...'ba'].map((group) => ({ group, routeEpoch: 1 }));
  for (const sealed of [3, 5, 7, 8]) {
    apply(whole, encodeSeal(routes));
    apply(inPieces, encodeSeal(routes, 2));
    expect(inPieces.ids.movedSize).toBe(sealed);
    inPieces.restore([...inPieces.image()]);
  }
  expect(inPieces.hash()).toBe(whole.hash());
  // A replica that catches up applies one in each turn.
  expect(whole.costOf(entryOf(encodeSeal(routes, 2)))).toBe(Number.POSITIVE_INFINITY);
});

it('resumes a move, and ignores repeated and early pieces', async () => {
  const { carry, counts, install, move, sendAll } = await hotGroup();
  const [gap] = await install();
  expect([gap.from, await carry(gap), await carry(gap), await carry({ ...gap, from: 4 })]).toEqual([
    1, 3, 3, 3,
  ]);
  expect(await install()).toMatchObject([{ from: 3 }]);
  await move('a', 1);
  expect([await sendAll(), counts()]).toEqual([REPEATS, [6, 6]]);
});

it('begins again in a higher epoch, and ignores the pieces of the lower one', async () => {
  const { carry, counts, install } = await hotGroup();
  const [gap] = await install();
  await carry(gap);
  expect(await install(3)).toEqual([gap]);
  expect([await carry(gap), counts(), await carry(gap, 3)]).toEqual([undefined, [6, 1], 3]);
});

it('brings no ids back to a deleted group with a late piece, at feature level 10', async () => {
  const topic = await hotGroup({ keepsDeletedIds: () => false });
  const [gap] = await topic.install();
  await topic.move('a', 1);
  await topic.delete('a');
  expect([await topic.carry(gap), topic.counts()[1]]).toEqual([undefined, 0]);
});

it('lets the pieces of an unfinished move expire', async () => {
  const { carry, counts, handle, install, pass } = await hotGroup();
  for (const _ of IDS) await handle();
  await carry((await install())[0]);
  await pass(WINDOW + 4 * ROUND);
  expect([counts(), await install()]).toEqual([[6, 0], []]);
});

it('keeps later pieces out of an image, and continues from that image', async () => {
  const { at, carry, install, move, sendAll } = await hotGroup();
  const { state } = at(1).partition;
  const [gap] = await install();
  await carry(gap);
  const [hash, image] = [state.hash(), state.image()];
  await carry({ ...gap, from: 3 });
  const copy = stateAfter();
  copy.restore([...image]);
  expect(copy.hash()).toBe(hash);
  const [group] = copy.ids.movedGroups();
  state.ids.setMoved(group, copy.ids.movedOf(group));
  await move('a', 1);
  expect(await sendAll()).toEqual(REPEATS);
});

it('finishes a move that began with a seal of all ids, as earlier releases wrote it', async () => {
  const { at, move, sendAll } = await hotGroup({ config: {} });
  at().shard.push('command', encodeSeal([{ group: 'a', routeEpoch: 1 }]));
  at().shard.commit();
  await move('a', 1);
  expect(await sendAll()).toEqual(REPEATS);
});

it('repeats a seal, although an earlier stay has a copy of the ids', async () => {
  const { move, seal, sendAll } = await hotGroup({ config: { groupIdsMax: 6 } });
  await move('a', 1);
  await move('a', 0);
  await seal('a');
  await move('a', 1);
  expect(await sendAll()).toEqual(REPEATS);
});

it('loses no piece if a move begins again after its install', async () => {
  const { install, move, sendAll } = await hotGroup({ config: {} });
  await install();
  await move('a', 1);
  expect(await sendAll()).toEqual(REPEATS);
});

it('takes new ids of two hot groups that a move has brought together', async () => {
  const { move, send, sendAll } = await hotGroup({ config: { groupIdsMax: 2, sharedIdsMax: 6 } });
  await send({ group: 'b' });
  await move('b', 1);
  await sendAll('b');
  await move('a', 1);
  expect(await send([{ id: 'p' }, { group: 'b', id: 'p' }])).toBe('stored 6/7, stored 7/8');
  expect([await send({ id: 'q' }), await send({ id: 'r' })]).toEqual(['stored 8/8', 'TOO_MANY_IDS']);
});

it('lets further groups move after a hot one has left', async () => {
  const { move, seal, send } = await hotGroup({ config: { formerIdsMax: 5, groupIdsMax: 2 } });
  await send({ group: 'b', id: 'x' });
  await move('a', 1);
  expect(await seal('b')).toEqual(['b']);
});
