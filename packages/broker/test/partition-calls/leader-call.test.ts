import type { ShardId } from '@seriatim/multiraft';
import { beforeEach, describe, expect, it } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import { SHARD_LOG } from '../../src/backup/service.ts';
import { askRemoteLeader, type CallPorts } from '../../src/partition-calls/leader-call.ts';
import { node } from '../api/fakes.ts';
import { FakeLeaders } from '../meta/fakes.ts';

const SHARD = 10 as ShardId;

describe('a call to a leader that is silent', () => {
  let clock: ManualClock;
  let leaders: FakeLeaders;
  let answer: (body: Uint8Array) => void;
  let outcome: Promise<unknown>;

  beforeEach(() => {
    clock = new ManualClock(REAL_TURNS);
    leaders = new FakeLeaders();
    leaders.set(SHARD, 2);
    const answered = new Promise<Uint8Array>((resolve) => {
      answer = resolve;
    });
    const calls = { call: () => answered, handle: () => {} };
    const ports: CallPorts = {
      node: node(1),
      clock,
      leaders,
      calls,
      partitions: { get: () => undefined, all: () => [] },
    };
    const request = { shard: SHARD, firstIndex: 1, lastIndex: 1 };
    outcome = askRemoteLeader(ports, SHARD_LOG, request, clock.now() + 5_000).catch(
      (error: unknown) => error,
    );
  });

  it('goes on when the same node leads again within the time to hand over', async () => {
    leaders.set(SHARD, null);
    await clock.pass(50);
    leaders.set(SHARD, 2);
    await clock.pass(500);
    answer(Buffer.from('stored'));
    expect(await outcome).toEqual(Buffer.from('stored'));
  });

  it('is given up when that node ceases to lead once more, and stays so', async () => {
    leaders.set(SHARD, null);
    await clock.pass(50);
    leaders.set(SHARD, 2);
    await clock.pass(500);
    leaders.set(SHARD, 3);
    await clock.pass(110);
    expect(await outcome).toMatchObject({ code: 'NOT_LEADER', outcome: 'unknown' });
    expect(clock.timers).toBe(0);
  });
});
