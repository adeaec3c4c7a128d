import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { defaultGrpcLimits } from '../../src/server/grpc-server.ts';
import { Pings } from '../../src/server/pings.ts';

/** A connection with one consumer. It answers pings only when the test says so. */
function connection() {
  const clock = new ManualClock();
  const unanswered: (() => void)[] = [];
  const session = {
    destroyed: false,
    ping: (answer: unknown) => unanswered.push(answer as () => void) > 0,
    destroy: () => {
      session.destroyed = true;
    },
  };
  const pings = new Pings(session, clock);
  pings.keepAlive(defaultGrpcLimits.keepaliveMilliseconds);
  const seen = { hasSpace: true, drained: 0 };
  const { write } = pings.open({ write: () => seen.hasSpace, end: () => {} }, (wire) => ({
    write: () => wire.write(Buffer.alloc(0)),
    drained: () => void seen.drained++,
  }));
  return { clock, session, seen, write, unanswered, answer: () => unanswered.shift()?.() };
}

test('a consumer gets no more while its connection is silent, and goes on when it answers', () => {
  const { clock, seen, write, answer } = connection();
  write();
  clock.advance(4_999);
  expect(write()).toBe(true);
  clock.advance(1);
  expect([write(), seen.drained]).toEqual([false, 0]);
  answer();
  expect([write(), seen.drained]).toEqual([true, 1]);
});

test('an answer does not open a wire that is full', () => {
  const { clock, seen, write, answer } = connection();
  seen.hasSpace = false;
  expect(write()).toBe(false);
  clock.advance(5_000);
  write();
  answer();
  expect(seen.drained).toBe(0);
});

test('a silent connection gets one ping, and is closed only after the longest lease', () => {
  const { clock, session, unanswered } = connection();
  clock.advance(3_600_000);
  expect([session.destroyed, unanswered.length]).toEqual([false, 1]);
  clock.advance(60_000);
  expect(session.destroyed).toBe(true);
});

test('a connection that answers stays', () => {
  const { clock, session, answer } = connection();
  for (let minute = 0; minute < 200; minute++) {
    clock.advance(60_000);
    answer();
  }
  expect(session.destroyed).toBe(false);
});
