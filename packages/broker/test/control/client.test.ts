import { META_SHARD } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { ManualClock, REAL_TURNS, settle } from '../../../testkit/test/support/manual-clock.ts';
import { Fitness } from '../../src/contracts/fitness.ts';
import { MetaClient } from '../../src/control/client.ts';
import { MetaLeader } from '../../src/control/meta-leader.ts';
import type { MetaCommand } from '../../src/meta/execute.ts';
import { CALL_KINDS } from '../../src/peer/call.ts';
import { FakeLeaders, FakeMetaShard, FakeNetwork, ids, registerNodes, topicCommand } from '../meta/fakes.ts';

let clock: ManualClock;
let meta: FakeMetaShard;
let network: FakeNetwork;
let leaders: FakeLeaders;
let clients: MetaClient[];

beforeEach(() => {
  clock = new ManualClock(REAL_TURNS);
  meta = new FakeMetaShard(3);
  network = new FakeNetwork();
  leaders = new FakeLeaders();
  registerNodes(meta, 3);
  clients = ids(3).map(
    (node) =>
      new MetaClient({
        processToken: crypto.randomUUID(),
        node,
        clock,
        fitness: new Fitness(clock),
        leader: new MetaLeader(meta.state(node), leaders),
        state: meta.state(node),
        shard: () => meta.shard(node),
        calls: network.callsOf(node),
      }),
  );
});

const anId: MetaCommand = { type: 'reserveProducerIds', count: 1 };

function client(node: number): MetaClient {
  const found = clients[node - 1];
  if (found === undefined) throw new Error(`no node ${node}`);
  return found;
}

function submit(node: number, command: MetaCommand, milliseconds = 1_000): Promise<unknown> {
  return client(node)
    .submit(command, clock.now() + milliseconds)
    .catch((error: unknown) => error);
}

describe('meta client', () => {
  test('proposes where it leads', async () => {
    meta.lead(1);
    expect(await submit(1, anId)).toEqual({ type: 'producerIds', first: 1 });
    expect(network.calls).toBe(0);
  });

  test('proposes nothing for a client that has left during an election', async () => {
    const left = new RefusalError('DEADLINE', 'the client has left');
    const confirmWaiting = vi.fn().mockResolvedValueOnce(undefined).mockRejectedValue(left);
    const submitted = client(1).submit(anId, clock.now() + 1_000, { confirmWaiting });
    await settle();
    meta.lead(1);
    await expect(submitted).rejects.toBe(left);
    expect(await submit(1, anId)).toEqual({ type: 'producerIds', first: 1 });
  });

  test('asks the leader from another node, once, and gives its typed answer', async () => {
    meta.lead(1);
    expect(await submit(2, anId)).toEqual({ type: 'producerIds', first: 1 });
    expect(network.calls).toBe(1);
    expect(await submit(3, topicCommand('x', 0, 1))).toMatchObject({
      type: 'refused',
      code: 'INVALID_PARTITION_COUNT',
    });
    const checked = client(3).submitChecked(topicCommand('x', 1, 9), clock.now() + 1_000);
    await expect(checked).rejects.toMatchObject({ code: 'INVALID_REPLICA_COUNT', outcome: 'not-applied' });
  });

  test('answers only when the local replica shows the effect', async () => {
    meta.lead(1);
    meta.slow.add(2);
    let answered = false;
    const submitted = submit(2, topicCommand('orders', 1, 3)).then(() => {
      answered = true;
    });
    await settle();
    expect(meta.state(1).topic('orders')).toBeDefined();
    expect(answered).toBe(false);
    meta.catchUp(2);
    await submitted;
    expect(meta.state(2).topic('orders')).toBeDefined();
  });

  test('says DEADLINE, outcome unknown, when it was applied but is not shown here in time', async () => {
    meta.lead(1);
    meta.slow.add(2);
    const submitted = submit(2, anId, 300);
    await clock.pass(300);
    expect(await submitted).toMatchObject({ code: 'DEADLINE', outcome: 'unknown' });
  });

  test('without a leader it waits, and goes on when there is one', async () => {
    const submitted = submit(2, anId);
    await clock.pass(400);
    meta.lead(3);
    await clock.pass(60);
    expect(await submitted).toMatchObject({ type: 'producerIds' });
  });

  test('without a leader until the deadline it says NO_META_LEADER, not applied', async () => {
    const submitted = submit(2, anId, 500);
    await clock.pass(500);
    expect(await submitted).toMatchObject({ code: 'NO_META_LEADER', outcome: 'not-applied' });
    expect(clock.timers).toBe(0);
  });

  test('a proposal that no quorum confirms is NOT_COMMITTED, outcome unknown', async () => {
    meta.lead(1);
    meta.held = true;
    const here = submit(1, anId, 500);
    const there = submit(2, anId, 500);
    await clock.pass(500);
    expect(await here).toMatchObject({ code: 'NOT_COMMITTED', outcome: 'unknown' });
    expect(await there).toMatchObject({ code: 'NOT_COMMITTED', outcome: 'unknown' });
  });

  test('a proposal whose fate is not known is NOT_COMMITTED, outcome unknown, also when nobody leads then', async () => {
    meta.lead(1);
    meta.held = true;
    const submitted = submit(1, anId, 500);
    await settle();
    meta.abandon();
    meta.held = false;
    meta.lead(0);
    await clock.pass(500);
    expect(await submitted).toMatchObject({ code: 'NOT_COMMITTED', outcome: 'unknown' });
  });

  test('a proposal that was overwritten is made again with the next leader', async () => {
    meta.lead(1);
    meta.held = true;
    const submitted = submit(1, topicCommand('orders', 1, 3));
    await settle();
    meta.lead(2);
    await clock.pass(60);
    expect(await submitted).toMatchObject({ type: 'topic' });
    expect(meta.state(1).topics()).toHaveLength(1);
  });

  test('an answer that was lost is asked again; the topic is created once and is no TOPIC_EXISTS', async () => {
    meta.lead(1);
    network.deaf.add(1);
    const submitted = submit(2, topicCommand('orders', 1, 3));
    await clock.pass(100);
    network.deaf.clear();
    await clock.pass(100);
    expect(await submitted).toEqual({ type: 'topic', topic: meta.state(2).topic('orders')?.id });
    expect(meta.propositions).toBeGreaterThan(1);
    expect(meta.state(2).topics()).toHaveLength(1);
  });

  test('a leader that stands still is given up when another one leads', async () => {
    meta.lead(1);
    network.frozen.add(1);
    const submitted = submit(2, topicCommand('orders', 1, 3), 10_000);
    await clock.pass(500);
    meta.lead(3);
    await clock.pass(60);
    expect(await submitted).toMatchObject({ type: 'topic' });
  });

  test('an answer that can not be read is an unknown outcome', async () => {
    meta.lead(1);
    for (const text of ['{', 'null', '{"version":2}', '{"version":1,"index":1}']) {
      network.garbage = Buffer.from(text);
      const submitted = submit(2, anId, 100);
      await clock.pass(100);
      expect(await submitted).toMatchObject({ code: 'NOT_COMMITTED', outcome: 'unknown' });
    }
  });

  test('a node that does not lead refuses a forwarded command and forwards it no further', async () => {
    meta.lead(1);
    leaders.set(META_SHARD, 3);
    leaders.set(META_SHARD, 3);
    const submitted = submit(2, anId, 100);
    await settle();
    expect(network.calls).toBe(1);
    await clock.pass(100);
    expect(await submitted).toMatchObject({ code: 'NO_META_LEADER' });
    expect(meta.propositions).toBe(0);
  });

  test('what the log keeps of a forwarded command does not keep the frame it came in', async () => {
    meta.lead(1);
    await submit(2, anId);
    const data = meta.log.at(-1)?.data;
    expect(data?.buffer.byteLength).toBe(data?.length);
  });

  test('a forwarded command of an unknown version never gets into the log', async () => {
    meta.lead(1);
    const call = network
      .callsOf(2)
      .call(ids(1)[0] as never, CALL_KINDS.metaCommand, [Buffer.from([9, 9])], 5_000);
    await expect(call).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
    expect(meta.propositions).toBe(0);
  });

  test('above its limit of commands under way it refuses, not applied', async () => {
    const small = new MetaClient({
      processToken: crypto.randomUUID(),
      node: 1 as never,
      clock,
      fitness: new Fitness(clock),
      leader: new MetaLeader(meta.state(1), leaders),
      state: meta.state(1),
      shard: () => meta.shard(1),
      calls: network.callsOf(1),
      commandsMax: 2,
    });
    const first = [1, 2].map(() => small.submit(anId, clock.now() + 100).catch((error: unknown) => error));
    await expect(small.submit(anId, clock.now() + 100)).rejects.toMatchObject({ code: 'OVERLOADED' });
    small.stop();
    for (const outcome of await Promise.all(first)) {
      expect(outcome).toBeInstanceOf(RefusalError);
      expect(outcome).toMatchObject({ code: 'SHUTTING_DOWN' });
    }
  });
});
