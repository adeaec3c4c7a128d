import { decodeConsumeResponse, encodeConsumeResponse } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { CreditAccount } from '../../src/consumer/credit.ts';
import { DeliveredRun } from '../../src/consumer/delivery.ts';
import { Demand } from '../../src/consumer/demand.ts';
import { Intake } from '../../src/consumer/intake.ts';
import { Lease, type LeaseStream } from '../../src/consumer/lease.ts';
import { Pulse } from '../../src/consumer/pulse.ts';
import { SuspectGate } from '../../src/consumer/suspect-gate.ts';

const MESSAGE = Buffer.from([0x7a, 1, 0x61]);

function setUp() {
  const clock = { now: () => 0, random: () => 0.5, schedule: () => () => {}, soon: () => {} };
  const intake = new Intake(clock, new Demand(10), new Pulse(clock));
  const gate = new SuspectGate(intake);
  const account = new CreditAccount({ demand: { messages: 10 }, bytes: 1_000, streams: 1 });
  account.grant();
  const announced: string[] = [];
  const stream: LeaseStream = {
    changed: () => {},
    failed: () => {},
    extend: () => {},
    begin: ({ group }) => void announced.push(group),
  };
  /** A suspect comes: the only message of its group. */
  const suspect = (group: string, suspectWeight = 64): Lease => {
    const columns = {
      ...{ partition: 0, runLengths: [1], runOffsets: [0], runSequences: [1], runRouteEpochs: [1] },
      ...{
        runTimestampsMs: [0],
        runAttempts: [2],
        runTokenCounters: [1],
        suspectRuns: [0],
        tokenEpoch: 1,
      },
      ...{ leaseMilliseconds: 1_000, settledRows: 0, refusedRows: [], refusedCodes: [], events: [] },
    };
    const response = decodeConsumeResponse(encodeConsumeResponse(columns, [MESSAGE]));
    const lease = new Lease('t', 0, group, 1, 1, () => {});
    lease.stream = stream;
    lease.deadline = 1_000;
    account.received(1, MESSAGE.length);
    const run = new DeliveredRun(lease, response, 0, 0, account);
    lease.came(run);
    gate.add({ partition: 0, runs: [run], suspectWeight });
    return lease;
  };
  /**
   * An ordinary run behind the suspect, with the same lease: its new leader does not know of the
   * suspicion.
   */
  const more = (lease: Lease): void => {
    const columns = {
      ...{ partition: 0, runLengths: [1], runOffsets: [1], runSequences: [2], runRouteEpochs: [1] },
      ...{ runTimestampsMs: [0], runAttempts: [1], runTokenCounters: [1], suspectRuns: [], tokenEpoch: 2 },
      ...{ leaseMilliseconds: 1_000, settledRows: 0, refusedRows: [], refusedCodes: [], events: [] },
    };
    const response = decodeConsumeResponse(encodeConsumeResponse(columns, [MESSAGE]));
    const run = new DeliveredRun(lease, response, 0, 0, account);
    lease.came(run);
    gate.add({ partition: 0, runs: [run], suspectWeight: 0 });
  };
  const sequence = (): number | undefined => intake.take()?.runs[0]?.take(0)?.sequence;
  const take = (): string | undefined => intake.take()?.runs[0]?.take(0)?.group;
  return { suspect, more, sequence, take, announced, account, stream, gate };
}

describe('suspects', () => {
  it.each([
    [1, 64],
    [4, 16],
    [16, 4],
    [64, 1],
  ])('of weight %i are tried %i at once', (weight, most) => {
    const { suspect, announced } = setUp();
    const leases = Array.from({ length: 70 }, (_, at) => suspect(`${at}`, weight));
    expect(announced).toHaveLength(most);
    leases[0].ack(1);
    expect(announced).toHaveLength(most + 1);
  });

  it('are tried lightest first, and different weights share the room', () => {
    const { suspect, announced } = setUp();
    const first = suspect('first');
    suspect('heavy');
    const others = [16, 16, 4, 16, 1, 16].map((weight, at) => suspect(`${weight}:${at}`, weight));
    first.ack(1);
    expect(announced).toEqual(['first', '1:4', '4:2', '16:0', '16:1', '16:3']);
    for (const one of others) one.ack(1);
    expect(announced.slice(-2)).toEqual(['16:5', 'heavy']);
  });

  it('that killed a consumer are handed out one at a time, each when its broker has noted that it begins', () => {
    const { suspect, take, announced } = setUp();
    const [a, b] = [suspect('a'), suspect('b')];
    expect([announced, take()]).toEqual([['a'], undefined]);
    a.trial?.begun();
    expect([take(), take()]).toEqual(['a', undefined]);
    a.ack(1);
    expect(announced).toEqual(['a', 'b']);
    b.trial?.begun();
    expect(take()).toBe('b');
  });

  it('that wait for room hold no credit for messages, and none for bytes after their lease', () => {
    const { suspect, account, gate } = setUp();
    suspect('tried');
    const lost = suspect('waits');
    expect(account.grant()).toEqual({ messages: 1, bytes: 0 });
    lost.end('LEASE_LOST');
    gate.look(0);
    suspect('waits');
    expect(account.grant()).toEqual({ messages: 1, bytes: MESSAGE.length });
  });

  it('are announced again where their lease goes on, and not handed out twice', () => {
    const { suspect, take, announced, stream } = setUp();
    const a = suspect('a');
    a.trial?.begun();
    expect(take()).toBe('a');
    a.stream = null;
    a.stream = stream;
    a.resume(0);
    a.trial?.begun();
    expect([announced, take()]).toEqual([['a', 'a'], undefined]);
  });

  it('are never overtaken by what lies behind them in their group, in their turn or before it', () => {
    for (const busy of [false, true]) {
      const { suspect, more, sequence } = setUp();
      if (busy) suspect('other');
      const lease = suspect('a');
      more(lease);
      expect([sequence(), sequence(), sequence()]).toEqual([1, 2, undefined]);
      lease.trial?.begun();
      expect(sequence()).toBe(undefined);
    }
  });

  it('make way when their lease is lost before their turn or in it, and give their credit back', () => {
    const { suspect, take, announced, account } = setUp();
    const [a, b, c] = [suspect('a'), suspect('b'), suspect('c')];
    b.end('LEASE_LOST');
    a.end('LEASE_LOST');
    expect([announced, account.grant()]).toEqual([['a', 'c'], { messages: 3, bytes: 2 * MESSAGE.length }]);
    c.trial?.begun();
    expect(take()).toBe('c');
  });
});
