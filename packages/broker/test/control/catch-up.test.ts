import { META_SHARD } from '@seriatim/multiraft';
import { beforeEach, describe, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS, settle } from '../../../testkit/test/support/manual-clock.ts';
import { Fitness } from '../../src/contracts/fitness.ts';
import { MetaCatchUp } from '../../src/control/catch-up.ts';
import { MetaLeader } from '../../src/control/meta-leader.ts';
import { FakeLeaders, FakeMetaShard, FakeNetwork, ids, registerNodes, topicCommand } from '../meta/fakes.ts';

let clock: ManualClock;
let meta: FakeMetaShard;
let network: FakeNetwork;
let leaders: FakeLeaders;
let nodes: MetaCatchUp[];
let fitness: Fitness;
/** A bug: questions about the local replica fail. */
let isBroken: boolean;

beforeEach(() => {
  clock = new ManualClock(REAL_TURNS);
  meta = new FakeMetaShard(3);
  network = new FakeNetwork();
  leaders = new FakeLeaders();
  fitness = new Fitness(clock);
  isBroken = false;
  registerNodes(meta, 3);
  nodes = ids(3).map(
    (node) =>
      new MetaCatchUp({
        node,
        clock,
        state: meta.state(node),
        fitness,
        leader: new MetaLeader(meta.state(node), leaders),
        shard: () => {
          if (isBroken) throw new TypeError('broken');
          return meta.shard(node);
        },
        calls: network.callsOf(node),
      }),
  );
});

/** `current`, or the code of the refusal. */
function catchUp(node: number, milliseconds = 2_000): Promise<string> {
  const deadline = clock.now() + milliseconds;
  return (nodes[node - 1] as MetaCatchUp).catchUp(deadline).then(
    () => 'current',
    (error: { code: string }) => error.code,
  );
}

describe('catching up with the meta shard', () => {
  test('waits until this node has applied what the leader had', async () => {
    meta.lead(1);
    meta.slow.add(2);
    meta.apply(topicCommand('orders', 1, 3));
    let outcome = '';
    const done = catchUp(2).then((result) => {
      outcome = result;
    });
    await settle();
    expect(outcome).toBe('');
    meta.catchUp(2);
    await done;
    expect(outcome).toBe('current');
    expect(meta.state(2).topic('orders')).toBeDefined();
  });

  test('works with a stalled disk while the node is not behind, and never without a quorum', async () => {
    meta.lead(1);
    fitness.update({ trouble: 'stalled-disk' });
    expect(await catchUp(2)).toBe('current');
    meta.slow.add(2);
    meta.apply(topicCommand('orders', 1, 3));
    expect(await catchUp(2)).toBe('NOT_READY');
    fitness.update({ trouble: 'no-quorum' });
    expect(await catchUp(3)).toBe('NOT_READY');
  });

  test('writes nothing to the log', async () => {
    meta.lead(1);
    expect([await catchUp(1), await catchUp(2)]).toEqual(['current', 'current']);
    expect(meta.propositions).toBe(0);
  });

  test('asks the leader twice at most, however many calls come at once', async () => {
    meta.lead(1);
    const outcomes = await Promise.all(Array.from({ length: 100 }, () => catchUp(2)));
    expect(new Set(outcomes)).toEqual(new Set(['current']));
    expect(network.calls).toBeLessThanOrEqual(2);
  });

  test('asks anew after a question has failed', async () => {
    meta.lead(1);
    isBroken = true;
    expect(await Promise.all([catchUp(1), catchUp(1)])).toEqual([undefined, undefined]);
    isBroken = false;
    expect(await Promise.all([catchUp(1), catchUp(1)])).toEqual(['current', 'current']);
  });

  test('says NOT_READY by the deadline when there is no leader', async () => {
    const outcome = catchUp(2, 500);
    await clock.pass(500);
    expect(await outcome).toBe('NOT_READY');
    expect(clock.timers).toBe(0);
  });

  test('does not trust a leader that no quorum confirms', async () => {
    meta.lead(1);
    meta.held = true;
    const outcomes = Promise.all([catchUp(1, 500), catchUp(2, 500)]);
    await clock.pass(500);
    expect(await outcomes).toEqual(['NOT_READY', 'NOT_READY']);
  });

  test('asks the next leader when the one it knows is frozen', async () => {
    meta.lead(1);
    network.frozen.add(1);
    network.clock = clock;
    const outcome = catchUp(2, 5_000);
    await clock.pass(500);
    meta.lead(3);
    leaders.set(META_SHARD, 3);
    await clock.pass(1_000);
    expect(await outcome).toBe('current');
  });
});
