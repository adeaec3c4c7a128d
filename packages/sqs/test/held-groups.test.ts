import { type Cluster, type ConsumedMessage, fakeMessage } from '@seriatim/client';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { HeldGroups } from '../src/held-groups.ts';
import { ReceiptLog } from '../src/receipt-log.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

/** Plays the broker and the clock. Messages are known by their sequences. */
class Stage {
  /** What the broker was told. */
  readonly told: string[] = [];
  readonly log = new ReceiptLog(
    { clock: { soon: queueMicrotask, now: Date.now } } as unknown as Cluster,
    1,
    100,
  );
  readonly groups: HeldGroups;
  readonly #handles = new Map<number, string>();
  readonly #flushes: (() => void)[] = [];
  /** The counter in the token of the next lease. */
  counter = 1;
  /** The group of the next lease. */
  group = 'g';
  /** The broker parks the group after so many failures. */
  failuresMax = Number.POSITIVE_INFINITY;
  readonly #sentAt = Date.now();
  #lease = new AbortController();

  constructor(mayFail = true, delaySeconds = 0, heldBytesMax = 2 ** 28) {
    const schedule = (milliseconds: number, task: () => void): (() => void) => {
      const timer = setTimeout(task, milliseconds);
      return () => clearTimeout(timer);
    };
    this.log.phase = 'local';
    this.log.onChange = (key) => this.groups.advance(key);
    this.groups = new HeldGroups({
      clock: { schedule },
      log: this.log,
      canPostpone: false,
      delaySeconds: () => delaySeconds,
      mayFail: () => mayFail,
      failuresLeft: () => this.failuresMax - this.told.filter((one) => one.startsWith('nack')).length,
      heldBytesMax,
      onAdvanced: () => {},
    });
  }

  /** Delivers messages with a new lease. */
  deliver(...sequences: readonly number[]): void {
    const lease = new AbortController();
    this.#lease = lease;
    const token = { generation: 1, routeEpoch: 1, epoch: 1, counter: this.counter++ };
    for (const sequence of sequences) {
      const message = fakeMessage({
        group: this.group,
        value: 'x',
        sequence,
        offset: sequence,
        timestamp: this.#sentAt + sequence,
      });
      const leased: ConsumedMessage = Object.defineProperties(message, {
        signal: { value: lease.signal },
        settled: { get: () => lease.signal.aborted },
        ackAndWait: {
          value: async () => {
            this.told.push(`ack ${sequence}`);
            await new Promise<void>((resolve) => this.#flushes.push(resolve));
            return !lease.signal.aborted;
          },
        },
        token: { value: token },
        nack: {
          value: () => {
            this.told.push(`nack ${sequence}`);
            lease.abort();
          },
        },
      });
      this.groups.add(leased);
    }
  }

  loseLease(): void {
    this.#lease.abort();
  }

  /** Receives with a visibility timeout of 30 s. */
  async take(count = 10, signal = new AbortController().signal): Promise<number[]> {
    await this.pass(0);
    return ((await this.groups.take(count, 30, signal)) ?? []).map(({ handle, message }) => {
      this.#handles.set(message.sequence, handle);
      return message.sequence;
    });
  }

  handle(sequence: number): string {
    return this.#handles.get(sequence) ?? '';
  }

  delete(sequence: number): Promise<void> {
    return this.groups.delete(this.handle(sequence), Date.now());
  }

  async flush(): Promise<void> {
    await this.pass(0);
    for (const resolve of this.#flushes.splice(0)) resolve();
  }

  async pass(seconds: number): Promise<void> {
    await vi.advanceTimersByTimeAsync(seconds * 1000);
  }
}

describe('a delete', () => {
  it('is acknowledged only when nothing before it is open', async () => {
    const stage = new Stage();
    stage.deliver(1, 2, 3);
    await stage.take();
    await stage.delete(2);
    expect(stage.told).toEqual([]);
    expect(stage.groups.awaitsAcknowledgement(stage.handle(2))).toBe(false);
    void stage.delete(1);
    await stage.pass(0);
    expect(stage.groups.awaitsAcknowledgement(stage.handle(2))).toBe(true);
    expect(stage.told).toEqual(['ack 2']);
  });

  it('is answered only after the broker', async () => {
    const stage = new Stage();
    stage.deliver(1);
    await stage.take();
    const deleted = stage.delete(1).then(() => 'deleted');
    expect(await Promise.race([deleted, new Promise((resolve) => setImmediate(resolve, 'waits'))])).toBe(
      'waits',
    );
    await stage.flush();
    expect(await deleted).toBe('deleted');
  });

  it('fails if its lease is lost, and succeeds with the next lease without a repeat', async () => {
    const stage = new Stage();
    stage.deliver(1, 2);
    await stage.take(1);
    const first = stage.delete(1).catch((error: unknown) => error);
    stage.loseLease();
    await stage.flush();
    expect(await first).toMatchObject({ type: 'ServiceUnavailable' });
    stage.deliver(1, 2);
    expect(await stage.take()).toEqual([2]);
    await stage.flush();
    await stage.delete(1);
  });

  it('does not hide a message that an operator has rewound to', async () => {
    const stage = new Stage();
    stage.deliver(1);
    await stage.take();
    const deleted = stage.delete(1);
    await stage.flush();
    await deleted;
    await stage.pass(0);
    stage.deliver(1);
    expect(await stage.take()).toEqual([1]);
  });
});

describe('a visibility timeout', () => {
  it('fails only the head, which comes again without a later message in flight', async () => {
    const stage = new Stage();
    stage.deliver(1, 2, 3);
    await stage.take(2);
    await stage.groups.changeVisibility(stage.handle(2), 60, Date.now());
    await stage.pass(29);
    expect([stage.told, await stage.take()]).toEqual([[], []]);
    await stage.pass(1);
    expect([stage.told, await stage.take(), stage.groups.bytes]).toEqual([['nack 1'], [], 0]);
    stage.deliver(1, 2, 3);
    expect(await stage.take()).toEqual([1]);
  });

  it('outlasts a lost lease', async () => {
    const stage = new Stage();
    stage.deliver(1);
    await stage.take();
    stage.loseLease();
    stage.deliver(1, 2);
    expect(await stage.take()).toEqual([]);
    void stage.delete(1);
    expect([stage.told, await stage.take()]).toEqual([['ack 1'], [2]]);
  });

  it('repeats the message without a failure if that would park the group', async () => {
    const stage = new Stage(false);
    stage.deliver(1);
    await stage.take();
    await stage.pass(30);
    expect([stage.groups.readyGroups, stage.told, await stage.take()]).toEqual([0, [], [1]]);
  });

  it('ends 12 hours after the receive at the latest', async () => {
    const stage = new Stage();
    stage.deliver(1);
    await stage.take();
    await stage.pass(10);
    await expect(stage.groups.changeVisibility(stage.handle(1), 43_200, Date.now())).rejects.toThrow(
      'at most 43190',
    );
  });
});

describe('a message that is given back', () => {
  async function giveBack(stage: Stage, ...sequences: readonly number[]): Promise<void> {
    for (const one of sequences) await stage.groups.changeVisibility(stage.handle(one), 0, Date.now());
  }

  /** Delivers each list as a group of its own. */
  async function withGroups(...groups: readonly number[][]): Promise<Stage> {
    const stage = new Stage();
    for (const sequences of groups) {
      stage.group = `${sequences[0]}`;
      stage.deliver(...sequences);
    }
    await stage.pass(1);
    return stage;
  }

  const range = (first: number, length: number): number[] => Array.from({ length }, (_, at) => first + at);

  /** Polls so many times, and gives each message below 100 back. */
  async function poll(stage: Stage, times: number, count: number): Promise<number[][]> {
    const polls: number[][] = [];
    while (polls.length < times) {
      const taken = await stage.take(count);
      await giveBack(stage, ...taken.filter((sequence) => sequence < 100));
      polls.push(taken);
    }
    return polls;
  }

  it('comes with each next poll, without the broker', async () => {
    const stage = await withGroups([1], [100]);
    expect([await poll(stage, 20, 1), stage.told]).toEqual([Array(20).fill([1]), []]);
    expect(stage.groups.readyGroups).toBe(1);
  });

  it('comes with the whole batch that was given back, before later messages of its group', async () => {
    const stage = await withGroups([1, 2], [3, 4], [100]);
    expect(await poll(stage, 1, 4)).toEqual([[1, 2, 3, 4]]);
    stage.group = '1';
    stage.deliver(1, 2, 5, 6, 7);
    expect((await stage.take(4)).sort()).toEqual([1, 2, 3, 4]);
  });

  it('comes at once when the message before it is deleted', async () => {
    const stage = await withGroups([1, 2], [100]);
    await stage.take(2);
    await giveBack(stage, 2);
    void stage.delete(1);
    expect(await stage.take(1)).toEqual([2]);
  });

  it('leaves every second poll of one message to other groups after 20 receives', async () => {
    const stage = await withGroups([1], [100], [101]);
    expect((await poll(stage, 26, 1)).slice(19).flat()).toEqual([1, 100, 1, 101, 1, 1, 1]);
  });

  it('comes with each larger poll after 20 receives, and leaves half of it to other groups', async () => {
    const stage = await withGroups(range(1, 4), [100], [101], [102]);
    expect((await poll(stage, 22, 4)).slice(19)).toEqual([
      [1, 2, 3, 4],
      [1, 2, 100, 101],
      [1, 2, 3, 102],
    ]);
  });

  it('goes back to the broker after 20 receives if the memory is full', async () => {
    const stage = new Stage(true, 0, 1);
    stage.deliver(1);
    expect([(await poll(stage, 21, 1)).flat().length, stage.told]).toEqual([20, ['nack 1']]);
  });

  it('has all its failures reported after its last receive, and then begins anew', async () => {
    const stage = await withGroups([1]);
    stage.failuresMax = 4;
    await stage.take();
    await stage.pass(30);
    stage.deliver(1);
    expect([await poll(stage, 3, 1), stage.told.length]).toEqual([[[1], [1], [1]], 1]);
    for (const reports of [2, 3, 4]) {
      expect([await stage.take(), stage.told.length]).toEqual([[], reports]);
      // After the last report, an operator retries the parked group.
      if (reports === 4) stage.told.length = 0;
      stage.deliver(1);
    }
    expect((await poll(stage, 5, 1)).flat()).toEqual([1, 1, 1, 1]);
  });

  it('counts no failure for the later messages of its batch', async () => {
    const stage = await withGroups([1, 2]);
    stage.failuresMax = 2;
    await poll(stage, 1, 2);
    await stage.take(1);
    void stage.delete(1);
    expect((await poll(stage, 3, 1)).flat()).toEqual([2, 2]);
  });

  describe('while its group is not here', () => {
    /** The result tells whether the endpoint still expects the group. */
    async function expected(): Promise<[Stage, () => Promise<boolean>]> {
      const stage = await withGroups([1]);
      await stage.take();
      stage.groups.clear();
      await giveBack(stage, 1);
      stage.groups.expectAll();
      const returned = stage.groups.returning.wait().then(() => false);
      const later = () => new Promise<boolean>((resolve) => setImmediate(resolve, true));
      return [stage, () => Promise.race([returned, later()])];
    }

    it.each([
      ['the broker delivers it', (stage: Stage) => stage.deliver(1)],
      ['2 s have passed', (stage: Stage) => stage.pass(2)],
      ['the receiver closes', (stage: Stage) => stage.groups.clear()],
      [
        'another endpoint has given it to a poll',
        (stage: Stage) =>
          stage.log.change(stage.handle(1).split('.')[1], (row) => {
            row.receipts = row.receipts.map((one) => ({ ...one, id: 'newer' }));
          }),
      ],
    ])('is expected until %s', async (_what, event) => {
      const [stage, waits] = await expected();
      expect(await waits()).toBe(true);
      await event(stage);
      expect(await waits()).toBe(false);
    });

    it('delays a request by at most 200 ms', async () => {
      const [stage, waits] = await expected();
      const answered = vi.fn();
      void stage.groups.expect(stage.handle(1)).then(answered);
      await stage.pass(0.1);
      expect(answered).not.toHaveBeenCalled();
      await stage.pass(0.1);
      expect([answered.mock.calls.length, await waits()]).toEqual([1, true]);
    });
  });
});

it('gives nothing with an older lease than the one that has deleted the message', async () => {
  const stage = new Stage();
  stage.deliver(1);
  await stage.take();
  void stage.delete(1);
  await stage.flush();
  await stage.pass(0);
  stage.counter = 0;
  stage.deliver(1);
  expect(await stage.take()).toEqual([]);
});

it('counts no failure if another endpoint may have died before it answered the poll', async () => {
  const stage = new Stage();
  stage.deliver(1);
  await stage.take();
  for (const { row } of stage.log.table.rows.values())
    for (const one of row.receipts) one.pendingIssuer = 'dead';
  await stage.pass(30);
  expect([await stage.take(), stage.told]).toEqual([[1], []]);
});

it('delays each message in memory if the cluster cannot postpone', async () => {
  const stage = new Stage(true, 10);
  stage.deliver(1, 5_000);
  expect(await stage.take()).toEqual([]);
  await stage.pass(11);
  expect([await stage.take(), stage.told]).toEqual([[1], []]);
});

it('gives no message of a lost lease', async () => {
  const stage = new Stage();
  stage.deliver(1);
  stage.loseLease();
  expect([await stage.take(), stage.groups.readyGroups]).toEqual([[], 0]);
});

it.each([
  ['most of its timeout', 25, new AbortController().signal],
  ['all of its timeout', 31, new AbortController().signal],
  ['its client', 0, AbortSignal.abort()],
  ['its client and its timeout', 31, AbortSignal.abort()],
])('undoes a receive that has lost %s when it is stored', async (_what, seconds, signal) => {
  const stage = new Stage();
  stage.deliver(1);
  vi.spyOn(stage.log, 'onChange').mockImplementationOnce(() => vi.advanceTimersByTime(seconds * 1000));
  expect([await stage.take(1, signal), await stage.take(), stage.told]).toEqual([[], [1], []]);
  expect(stage.log.table.get(stage.handle(1).split('.')[1]).receipts).toMatchObject([{ count: 1 }]);
});

it('judges a visibility change and a delete by the time of their arrival', async () => {
  const stage = new Stage();
  stage.deliver(1, 2);
  await stage.take();
  const askedAt = Date.now();
  vi.advanceTimersByTime(31_000);
  await stage.groups.changeVisibility(stage.handle(1), 60, askedAt);
  await expect(stage.delete(2)).rejects.toThrow('expired');
  await stage.groups.delete(stage.handle(2), askedAt);
  expect([await stage.take(), stage.told]).toEqual([[], []]);
});

it('serves the oldest group first, and then a newer group before the old backlog', async () => {
  const stage = new Stage();
  stage.deliver(3);
  stage.group = 'backlog';
  stage.deliver(1, 2);
  await stage.pass(1);
  expect(await stage.take(1)).toEqual([1]);
  void stage.delete(1);
  await stage.flush();
  expect(await stage.take()).toEqual([3, 2]);
});

it('counts one failure for a receive whose visibility change arrives after its timeout', async () => {
  const stage = new Stage();
  stage.deliver(1);
  await stage.take();
  const askedAt = Date.now();
  await stage.pass(31);
  stage.deliver(1);
  await stage.groups.changeVisibility(stage.handle(1), 10, askedAt);
  await stage.pass(11);
  expect([stage.told, await stage.take()]).toEqual([['nack 1'], [1]]);
});
