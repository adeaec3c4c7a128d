import { decodeConsumeRequest } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { HandlerPace } from '../../src/consumer/handler-pace.ts';
import { setUp } from './consumer-setup.ts';

const CREDIT_BYTES = 8_000_000;

/** So many messages are handled, and then the consumer looks. */
function handle(pace: HandlerPace, messages: number, milliseconds: number, quiet = false): void {
  for (let message = 0; message < messages; message++) {
    pace.began(quiet);
    pace.ended(milliseconds);
  }
  pace.look(0);
}

describe('HandlerPace', () => {
  it.each([
    [0.1, 1_000_000, 16_383],
    [10, 100, 11],
    [1_000, 100, 1],
    [10, 100_000, 3],
    [10, 1_000_000, 1],
  ])('gives each of 10 groups a turn for %d ms and %i bytes a message: %i', (milliseconds, bytes, turn) => {
    expect(new HandlerPace(CREDIT_BYTES).messagesFor(milliseconds, bytes, 10)).toBe(turn);
  });

  it('reserves credit while it works on busy groups, and not for a run of quiet ones', () => {
    const pace = new HandlerPace(CREDIT_BYTES);
    handle(pace, 5, 20, true);
    expect(pace.reservedMessages).toBe(0);
    handle(pace, 5, 20);
    expect(pace).toMatchObject({ reservedMessages: 2, seeksQuiet: true });
    handle(pace, 8, 20, true);
    expect(pace).toMatchObject({ reservedMessages: 0, seeksQuiet: false });
  });

  it.each([
    [10, [300, 600, 1_200, 2_400, 4_800, 9_600, 19_200, 29_200]],
    [4_000, [8_000, 16_000, 26_000]],
  ])('is overdue ever more rarely when handlers of %i ms hang', (milliseconds, times) => {
    const pace = new HandlerPace(CREDIT_BYTES);
    handle(pace, 1, milliseconds);
    pace.began(false);
    const overdue: number[] = [];
    for (let now = 0; now < 30_000; now += 100) {
      pace.look(now);
      if (pace.overdue) overdue.push(now);
    }
    expect(overdue).toEqual(times);
  });

  it('asks for no search while its first handler runs', () => {
    const pace = new HandlerPace(CREDIT_BYTES);
    pace.began(false);
    for (let look = 0; look < 50; look++) pace.look(0);
    expect(pace).toMatchObject({ reservedMessages: 2, seeksQuiet: false });
  });

  it('asks for no search when fast handlers pause, but when they stay slow', () => {
    const pace = new HandlerPace(CREDIT_BYTES);
    handle(pace, 1_000, 0.01);
    expect(pace.reservedMessages).toBe(0);
    pace.began(false);
    for (let look = 0; look < 50; look++) pace.look(0);
    pace.ended(5_000);
    pace.look(0);
    expect(pace).toMatchObject({ reservedMessages: 2, seeksQuiet: false });
    handle(pace, 1, 100);
    expect(pace.seeksQuiet).toBe(true);
  });
});

describe('Consumer.run', () => {
  it('sends nothing about turns to a node that has not offered them', async () => {
    const { clock, transport, subscriptions, consumer, publish } = setUp(1);
    const sent: ReturnType<typeof decodeConsumeRequest>[] = [];
    transport.consume = (address, listener) => {
      const call = subscriptions.consume(address, listener);
      const send = (request: Buffer): void => {
        sent.push(decodeConsumeRequest(request));
        call.send(request);
      };
      return { send, cancel: () => call.cancel() };
    };
    publish(100, 2);
    const member = consumer();
    const running = member.run(() => clock.sleep(100));
    await clock.pass(1_000);
    await clock.until(Promise.all([member.close(), running]));
    expect(sent.length).toBeGreaterThan(5);
    const none = { groupMessages: 0, reservedMessages: 0, seeksQuiet: false, settleGroupMessages: [] };
    for (const request of sent) expect(request).toMatchObject(none);
  });
});
