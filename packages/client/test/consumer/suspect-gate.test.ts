import {
  decodeConsumeResponse,
  encodeConsumeResponse,
  SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES,
} from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { CreditAccount } from '../../src/consumer/credit.ts';
import { DeliveredRun } from '../../src/consumer/delivery.ts';
import { Demand } from '../../src/consumer/demand.ts';
import { Intake } from '../../src/consumer/intake.ts';
import { Lease, type LeaseStream } from '../../src/consumer/lease.ts';
import { Pulse } from '../../src/consumer/pulse.ts';
import { SuspectGate } from '../../src/consumer/suspect-gate.ts';

const MESSAGE = Buffer.from([0x7a, 1, 0x61]);

const postpone = (lease: Lease) =>
  lease.fail({
    kind: SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES,
    sequence: 1,
    milliseconds: 1,
    reason: '',
  });

function setUp() {
  const clock = { now: () => 0, random: () => 0.5, schedule: () => () => {}, soon: () => {} };
  const intake = new Intake(clock, new Demand(10), new Pulse(clock));
  const pauses = new Set<() => void>();
  const schedule = (_: number, task: () => void) => {
    pauses.add(task);
    return () => void pauses.delete(task);
  };
  const endPause = (): void => {
    for (const task of [...pauses]) if (pauses.delete(task)) task();
  };
  const gate = new SuspectGate(intake, { schedule });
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
  const suspect = (group: string, attempt = 3, together = false): Lease => {
    const columns = {
      ...{ partition: 0, runLengths: [1], runOffsets: [0], runSequences: [1], runRouteEpochs: [1] },
      ...{
        runTimestampsMs: [0],
        runAttempts: [attempt],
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
    gate.add({ partition: 0, runs: [run], suspect: true, together });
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
    gate.add({ partition: 0, runs: [run], suspect: false });
  };
  const sequence = (): number | undefined => intake.take()?.runs[0]?.take(0)?.sequence;
  const take = (): string | undefined => intake.take()?.runs[0]?.take(0)?.group;
  return { suspect, more, sequence, take, announced, account, stream, endPause, gate, pauses };
}

describe('suspects', () => {
  it('are tried together the first time, and alone when one of them may have killed a consumer', () => {
    const { suspect, take, announced, endPause } = setUp();
    const again = suspect('again');
    const firsts = ['a', 'b', 'c'].map((group) => suspect(group, 2));
    expect(announced).toEqual(['again']);
    again.ack(1);
    expect(announced).toEqual(['again', 'a', 'b', 'c']);
    for (const one of firsts) one.trial?.begun();
    suspect('later');
    expect([take(), take(), take(), take()]).toEqual(['a', 'b', 'c', undefined]);
    for (const one of firsts) one.ack(1);
    endPause();
    expect(announced.at(-1)).toBe('later');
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

  it.each([
    [2, false],
    [9, true],
  ])(
    'of attempt %i (together: %s) go ahead of one that is tried alone, but only once',
    (attempt, together) => {
      const { suspect, announced, endPause } = setUp();
      const a = suspect('a', attempt, together);
      const alone = [suspect('x'), suspect('y')];
      const b = suspect('b', attempt, together);
      postpone(a);
      const returned = suspect('a', attempt, together);
      b.ack(1);
      suspect('c', attempt, together).ack(1);
      expect(announced).toEqual(['a', 'b', 'c']);
      endPause();
      alone[0].ack(1);
      postpone(returned);
      suspect('a', attempt, together);
      endPause();
      expect(announced).toEqual(['a', 'b', 'c', 'x', 'a', 'y']);
    },
  );

  it('that were given back untried still go ahead', () => {
    const { suspect, announced } = setUp();
    suspect('long', 2);
    suspect('x');
    suspect('a', 2).release();
    suspect('a', 2);
    expect(announced).toEqual(['long', 'a', 'a']);
  });

  it('that are given back cause no pause, because that can repeat without end', () => {
    const { suspect, announced } = setUp();
    const a = suspect('a', 2);
    suspect('x');
    a.release();
    expect(announced).toEqual(['a', 'x']);
  });

  it('that have returned do not wait for one whose lease has ended', () => {
    const { suspect, announced, gate } = setUp();
    suspect('long', 2);
    const x = suspect('x');
    postpone(suspect('a', 2));
    suspect('a', 2);
    x.end('LEASE_LOST');
    gate.look();
    expect(announced).toEqual(['long', 'a', 'a']);
  });

  it('leave no timer behind when the gate stops', () => {
    const { suspect, gate, pauses } = setUp();
    const a = suspect('a', 2);
    suspect('x');
    a.ack(1);
    expect(pauses.size).toBe(1);
    gate.stop();
    expect(pauses.size).toBe(0);
  });

  it('that wait to be tried alone hold no credit for messages, and none for bytes after their lease', () => {
    const { suspect, account } = setUp();
    suspect('tried');
    const lost = suspect('waits');
    expect(account.grant()).toEqual({ messages: 2, bytes: 0 });
    lost.end('LEASE_LOST');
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
