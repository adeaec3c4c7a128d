import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { beforeEach, describe, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import type { Offset } from '../../src/contracts/cluster.ts';
import type { Partition } from '../../src/contracts/partition.ts';
import type {
  GroupAction,
  PartitionAdministration,
  PositionChange,
  SubscriptionId,
} from '../../src/contracts/subscription.ts';
import { LeaderAdministration, serveAdministration } from '../../src/partition-calls/administration.ts';
import { CALL_KINDS } from '../../src/peer/call.ts';
import { FakeLeaders, FakeNetwork, ids } from '../meta/fakes.ts';

const SHARD = 7 as ShardId;
const SUBSCRIPTION = 3 as SubscriptionId;
const STEP: PositionChange = {
  type: 'pin',
  operation: 4,
  subscription: SUBSCRIPTION,
  generation: 1,
  start: { kind: 2, offset: 5, time: 0 },
};

/** Notes what it was asked. */
class NotingAdministration implements PartitionAdministration {
  readonly asked: unknown[][] = [];
  refusal: RefusalError | null = null;
  silent = false;

  changePosition = (...all: unknown[]) => this.#note({ generation: 1, floor: 5 as Offset }, all);
  preview = (...all: unknown[]) =>
    this.#note({ fromOffset: 1, toOffset: 2, repeatedMessages: 0, skippedMessages: 1 }, all);
  explain = (...all: unknown[]) => this.#note({ why: 'held' } as never, all);
  lag = (...all: unknown[]) => this.#note({ unsettled: 9 } as never, all);
  parked = (...all: unknown[]) => this.#note([], all);
  parkedByName = (...all: unknown[]) => this.#note([], all);
  act = (...all: unknown[]) => this.#note({ settled: 1, waiting: 2 }, all);
  actions = (...all: unknown[]) => this.#note([], all);
  waitsFor = (...all: unknown[]) => this.#note(null, all);
  seal = (...all: unknown[]) => this.#note({ groups: ['a'], records: Uint8Array.of(1, 2) }, all);
  install = (...all: unknown[]) => this.#note(null, all);
  remainders = (...all: unknown[]) => this.#note([], all);
  keepsMovedIds = (...all: unknown[]) => this.#note([], all);
  stays = (...all: unknown[]) => this.#note([], all);
  stayRanges = this.stays;
  cancelStay = (...all: unknown[]) => this.#note(0, all);
  discardStay = (...all: unknown[]) => this.#note(0, all);
  quickLag = this.lag;
  plan = (...all: unknown[]) => this.#note({ text: '', groups: [] }, all);
  planRetrying = this.plan;
  repair = (...all: unknown[]) => this.#note([], all);
  offsetAt = (...all: unknown[]) => this.#note(0, all);
  awakeGroups = (...all: unknown[]) => this.#note({ reasons: [], isExact: true }, all);
  traffic = (...all: unknown[]) => this.#note({ groups: [] } as never, all);

  #note<T>(answer: T, asked: unknown[]): Promise<T> {
    this.asked.push(asked);
    if (this.silent) return new Promise(() => {});
    return this.refusal === null ? Promise.resolve(answer) : Promise.reject(this.refusal);
  }
}

let clock: ManualClock;
let network: FakeNetwork;
let leaders: FakeLeaders;
let partitions: Map<NodeId, NotingAdministration>;
let callers: LeaderAdministration[];

beforeEach(() => {
  clock = new ManualClock(REAL_TURNS);
  network = new FakeNetwork();
  leaders = new FakeLeaders();
  partitions = new Map(ids(3).map((node) => [node, new NotingAdministration()]));
  callers = ids(3).map((node) => {
    const get = (shard: ShardId): Partition | undefined => {
      const administration = partitions.get(node);
      if (shard !== SHARD || administration === undefined) return undefined;
      return { administration } as unknown as Partition;
    };
    const ports = {
      node,
      clock,
      leaders,
      calls: network.callsOf(node),
      partitions: { get, all: () => [] },
    };
    serveAdministration(ports);
    return new LeaderAdministration(ports);
  });
});

const at = (node: number): PartitionAdministration => {
  const caller = callers[node - 1];
  if (caller === undefined) throw new Error(`no node ${node}`);
  return caller.at(SHARD);
};
const asked = (node: number): unknown[][] => partitions.get(node as NodeId)?.asked ?? [];
const partition = (node: number): NotingAdministration => {
  const found = partitions.get(node as NodeId);
  if (found === undefined) throw new Error(`no node ${node}`);
  return found;
};

describe('calls of a partition’s administration', () => {
  test('go to the partition on this node where that leads, without a question to others', async () => {
    leaders.set(SHARD, 1);
    expect(await at(1).changePosition(STEP, 2_000)).toEqual({ generation: 1, floor: 5 });
    expect(asked(1)).toEqual([[STEP, 2_000]]);
    expect(network.calls).toBe(0);
    expect(callers[0]?.leader(SHARD)).toBe(1);
  });

  test('go to the leader by one question, with every argument and the deadline', async () => {
    leaders.set(SHARD, 2);
    const replacement = new Uint8Array([0, 255, 7]);
    const action: GroupAction = { type: 'replace', headSequence: 8, replacement, who: 'ä', why: '' };
    expect(await at(1).changePosition(STEP, 2_000)).toEqual({ generation: 1, floor: 5 });
    expect(await at(1).act(SUBSCRIPTION, 'group', action, 2_001)).toEqual({ settled: 1, waiting: 2 });
    expect(await at(3).parked(SUBSCRIPTION, null, 2_002)).toEqual([]);
    expect(asked(2)).toEqual([
      [STEP, 2_000],
      [SUBSCRIPTION, 'group', action, 2_001],
      [SUBSCRIPTION, null, 2_002],
    ]);
    expect(network.calls).toBe(3);
    expect([...network.callers.keys()]).toEqual([CALL_KINDS.administration]);
  });

  test('are refused with NO_LEADER at once when none is known', async () => {
    await expect(at(1).lag(SUBSCRIPTION, 0, 9_000)).rejects.toMatchObject({ code: 'NO_LEADER' });
    expect([network.calls, clock.timers]).toEqual([0, 0]);
  });

  test('are refused as the leader refuses, and by a node that has no replica or is about to open it', async () => {
    leaders.set(SHARD, 2);
    partition(2).refusal = new RefusalError('UNKNOWN_GROUP', 'no such group');
    await expect(at(1).explain(SUBSCRIPTION, 'g', 9_000)).rejects.toMatchObject({ code: 'UNKNOWN_GROUP' });
    partitions.delete(2 as NodeId);
    await expect(at(1).explain(SUBSCRIPTION, 'g', 9_000)).rejects.toMatchObject({ code: 'NOT_LEADER' });
    await expect(at(2).explain(SUBSCRIPTION, 'g', 9_000)).rejects.toMatchObject({ code: 'NOT_LEADER' });
  });

  test('to a frozen leader are given up soon after another one leads, their outcome unknown', async () => {
    leaders.set(SHARD, 2);
    partition(2).silent = true;
    const call = at(1).changePosition(STEP, 60_000);
    let outcome: unknown = null;
    call.catch((error: unknown) => {
      outcome = error;
    });
    await clock.pass(3_000);
    expect(outcome).toBeNull();
    leaders.set(SHARD, 3);
    await clock.pass(200);
    expect(outcome).toMatchObject({ code: 'NOT_LEADER', outcome: 'unknown' });
    expect(asked(3)).toEqual([]);
  });

  test.each([
    [1_000, { settled: 1 }],
    [4_000, { code: 'NOT_LEADER', outcome: 'unknown' }],
  ])('with an action wait longer for a former leader that needs %i ms', async (late, expected) => {
    leaders.set(SHARD, 2);
    partition(2).act = () => new Promise((resolve) => clock.after(late, () => resolve({ settled: 1 })));
    const skip = { type: 'skip', headSequence: 0, who: '', why: '' };
    const outcome = at(1)
      .act(SUBSCRIPTION, 'g', skip, 60_000)
      .catch((error) => error);
    await clock.pass(10);
    leaders.set(SHARD, 3);
    await clock.pass(5_000);
    expect(await outcome).toMatchObject(expected);
  });
});
