import { describe, expect, it } from 'vitest';
import { Demand, HandlerPace } from '../../src/consumer/demand.ts';
import { deliveriesOf } from '../../src/internal.ts';
import { setUp } from './consumer-setup.ts';

describe('Demand', () => {
  it('is one message for each free handler, and what is handled in 100 ms', () => {
    const demand = new Demand(1000);
    expect(demand.messages).toBe(0);
    demand.ready(16);
    expect(demand.messages).toBe(16);
    for (let message = 0; message < 40; message++) demand.finished();
    demand.measure(20);
    demand.ready(0);
    expect(demand.messages).toBe(200);
    for (let message = 0; message < 4000; message++) demand.finished();
    demand.measure(40);
    expect(demand.messages).toBe(1000);
    demand.measure(139);
    expect(demand.messages).toBe(1000);
    demand.measure(140);
    expect(demand.messages).toBe(0);
  });
});

describe('Consumer.run', () => {
  it('leaves to a fast consumer what a slow one could only keep waiting', async () => {
    const { clock, subscriptions, consumer, publish } = setUp();
    const [slow, fast] = [consumer(), consumer()];
    const counts = { slow: 0, fast: 0 };
    const run = (member: typeof slow, name: keyof typeof counts, milliseconds: number) =>
      member.run(
        () => {
          counts[name]++;
          return clock.sleep(milliseconds);
        },
        { concurrency: 4 },
      );
    const running = [run(slow, 'slow', 10_000), run(fast, 'fast', 5)];
    await clock.pass(100);
    publish(100, 100);
    await clock.pass(1000);
    expect(counts).toEqual({ slow: 4, fast: 96 });
    publish(100, 100);
    await clock.pass(1000);
    expect(counts).toEqual({ slow: 4, fast: 192 });
    const closing = [slow, fast].map((member) => member.close({ timeout: 20_000 }));
    await clock.until(Promise.all([...closing, ...running]));
    expect(subscriptions.rows.filter(({ code }) => code !== '')).toEqual([]);
  });

  it('gives groups back when its handlers become slow', async () => {
    const { clock, consumer, publish } = setUp();
    const [member, other] = [consumer(), consumer()];
    let [pause, begun, taken] = [1, 0, 0];
    const running = member.run(
      () => {
        begun++;
        return clock.sleep(pause);
      },
      { concurrency: 4 },
    );
    publish(2000, 500);
    while (begun < 1000) await clock.pass(1);
    pause = 60_000;
    await clock.pass(10);
    const before = begun;
    void other.run(() => void taken++);
    await clock.pass(1000);
    expect([begun, begun + taken]).toEqual([before, expect.closeTo(2000, -1.5)]);
    void member.close({ timeout: 0 });
    await expect(clock.until(running)).rejects.toMatchObject({ code: 'DEADLINE' });
    await clock.until(other.close());
  });

  it('works on as many groups as it has handlers, however many messages each of them has', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    subscriptions.runMax = 100;
    publish(1000, 10);
    const busy = new Set<string>();
    const member = consumer();
    const running = member.run(
      ({ group }) => {
        busy.add(group);
        return clock.sleep(10_000);
      },
      { concurrency: 10 },
    );
    await clock.pass(200);
    expect(busy.size).toBe(10);
    await clock.until(Promise.all([member.close({ timeout: 20_000 }), running]));
  });
});

describe('the bytes of a consumer', () => {
  it('stay within their limit, although the messages of a group in work do not count', async () => {
    const { clock, subscriptions, consumer } = setUp(1);
    subscriptions.runMax = 1000;
    for (let message = 0; message < 500; message++) subscriptions.publish(0, 'g', 'x'.repeat(1000));
    const member = consumer({ creditBytes: 50_000 });
    const running = member.run(() => clock.sleep(10_000), { close: 20_000 });
    // After 100 ms, the group would count as slow, and its waiting messages would be dropped.
    await clock.pass(95);
    const { delivered = 0 } = subscriptions.group(0, 'g').lease ?? {};
    expect(delivered).toBeGreaterThan(20);
    expect(delivered).toBeLessThan(70);
    await clock.until(Promise.all([member.close(), running]));
  });
});

describe('Consumer.batches', () => {
  it('keeps the groups that wait for a slow loop over batches, as long as it takes some', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    subscriptions.leaseMilliseconds = 3000;
    publish(20, 20);
    const member = consumer({ takeWithin: 20_000 });
    const lost: string[] = [];
    member.events.on('leaseLost', ({ group }) => lost.push(group));
    let batches = 0;
    const loop = (async () => {
      for await (const batch of deliveriesOf(member)) {
        for (const message of batch) message.ack();
        await clock.sleep(++batches < 19 ? 1000 : 60_000);
      }
    })();
    await clock.pass(30_000);
    expect([batches, lost]).toEqual([19, []]);
    // The loop hangs: after a while the last group is free.
    await clock.pass(15_000);
    expect(lost).toHaveLength(1);
    member.stop();
    await clock.until(loop);
    await clock.until(member.close());
  });
});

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
  it('gives a group whole tasks, and fewer messages if they are large', () => {
    const { pace } = new Demand(1_000, 8 * 1024 * 1024);
    pace.usePool(4, 100);
    expect(pace.groupMessages).toBe(100);
    expect([1_000, 50].map((milliseconds) => pace.messagesFor(milliseconds, 10, 1))).toEqual([100, 300]);
    expect([20_000, 1_000_000].map((bytes) => pace.messagesFor(10, bytes, 1))).toEqual([200, 4]);
  });
});
