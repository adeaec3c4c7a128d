import type { Cluster, OrderedProducer } from '@seriatim/client';
import { pause } from '../../../../scripts/lib/node-process.mjs';
import type { Crossings } from '../counters/crossings.ts';
import { type Activities, doneIf } from './activities.ts';
import { ORDERS, RECEIPTS } from './checkout.ts';
import { ORDER_STEPS, OrderChecker } from './order-checker.ts';

const BATCH_MILLISECONDS = 1_000;
/** After a slow time, the load catches up with at most so many times its rate. */
const CATCH_UP_FACTOR = 4;
/** No order begins while the orders of so many seconds are open. */
const OPEN_SECONDS_MAX = 30;
/** Each tenth batch is paid so late that its groups sleep meanwhile, with state and timer. */
const LATE_MILLISECONDS = 20_000;
/** The producer reaches this in a minute. With the default, it would not within a run. */
const LANES_MAX = 10_000;
const VALUE_BYTES = 200;
const PLACING = [1, 2, 3, 4];
const PAYING = [5, 6, 7];
const TIMERS = new Map([
  [4, { timers: { unpaid: { after: '1d', value: '0' } } }],
  [7, { timers: { unpaid: null } }],
]);

/** Places and pays orders at a rate, each in a new group, and checks their receipts. */
export class OrderLoad {
  readonly checker: OrderChecker;
  readonly #cluster: Cluster;
  readonly #producer: OrderedProducer;
  readonly #activities: Activities;
  readonly #crossings: Crossings;
  #nextReceipt = 0;

  constructor(cluster: Cluster, activities: Activities, crossings: Crossings) {
    this.checker = new OrderChecker((problem) => activities.problem(problem));
    this.#cluster = cluster;
    this.#activities = activities;
    this.#crossings = crossings;
    this.#producer = cluster.producer({ lanesMax: LANES_MAX, timeout: '2m' });
  }

  start(stepsPerSecond: number): void {
    const activities = this.#activities;
    const { checker } = this;
    const perSecond = stepsPerSecond / ORDER_STEPS;
    const batchMax = (CATCH_UP_FACTOR * perSecond * BATCH_MILLISECONDS) / 1_000;
    const start = performance.now();
    void activities.watch(
      'receipts',
      activities.retry('receipts', () => this.#readReceipts()),
    );
    activities.repeat('batches', BATCH_MILLISECONDS, async (batch) => {
      const due = (perSecond * (performance.now() - start + BATCH_MILLISECONDS)) / 1_000 - checker.begun;
      const length = Math.ceil(Math.min(due, batchMax, perSecond * OPEN_SECONDS_MAX - checker.open));
      if (length <= 0) return;
      const orders = Array.from({ length }, () => checker.begin());
      void activities.watch('orders', this.#placeAndPay(orders, batch % 10 === 1));
    });
  }

  async #placeAndPay(orders: readonly string[], isLate: boolean): Promise<void> {
    await Promise.all([this.#send(orders, PLACING), pause(isLate ? LATE_MILLISECONDS : BATCH_MILLISECONDS)]);
    await this.#send(orders, PAYING);
  }

  async #send(orders: readonly string[], events: readonly number[]): Promise<void> {
    const messages = orders.flatMap((group) =>
      events.map((event) => ({ group, value: `${event}`.padEnd(VALUE_BYTES), ...TIMERS.get(event) })),
    );
    const result = await this.#activities.retry('send', () => this.#producer.sendSettled(ORDERS, messages));
    const failed = new Set(result.failures.map(({ index }) => index));
    if (!failed.has(0)) this.#crossings.see('route epoch', result.receipt(0).routeEpoch ?? 0);
    for (const { error } of result.failures) this.#activities.noteRetry('send', error);
    const again = messages.filter((_, index) => failed.has(index));
    for (const event of events) {
      await Promise.all(again.filter(({ value }) => Number(value) === event).map((one) => this.#resend(one)));
    }
  }

  /** The condition makes this safe after an unknown outcome. */
  #resend(message: { readonly group: string; readonly value: string }): Promise<unknown> {
    return this.#activities.retry('send', () => {
      this.#producer.resumeGroup(ORDERS, message.group);
      const expectedSequence = Number(message.value) - 1;
      return this.#producer.send(ORDERS, message, { expectedSequence }).catch(doneIf('SEQUENCE_CONFLICT'));
    });
  }

  async #readReceipts(): Promise<void> {
    const receipts = this.#cluster.reader().read({ topic: RECEIPTS, partition: 0, from: this.#nextReceipt });
    for await (const { offset, value } of receipts) {
      const [order = '', receipt = ''] = `${value}`.split(':');
      this.checker.receive(order, receipt);
      this.#nextReceipt = offset + 1;
    }
  }
}
