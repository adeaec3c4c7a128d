import { deepStrictEqual, ok, rejects, strictEqual } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CallError, OrderedProducer } from '@seriatim/client';
import { randomBelow } from '../../../support/random.mjs';
import { PATIENCE_MILLISECONDS } from '../steps/step-cluster.ts';
import type { Booking } from './audit.ts';
import { BAD_ENVELOPES, BAD_REQUESTS } from './bad-requests.ts';
import { HOLD_MILLISECONDS, TOPIC } from './wallets.mjs';
import type { Answer, WalletRequest, WebClient } from './web-client.ts';

export const SUBSCRIPTION = 'entity';
const ACCOUNTS = Array.from({ length: 100 }, (_, number) => `account-${number}`);
const CENTS_MAX = 1_000;

/** Makes good, repeated and bad requests. A method throws if an answer is wrong. */
export class Visitors {
  /** Each good request once, with its answer. */
  readonly bookings: Booking[] = [];
  /** True once all web servers have the new release. */
  sendsGifts = false;
  readonly #web: WebClient;
  readonly #producer: OrderedProducer;
  readonly #count: (name: string) => void;
  readonly #visits: Iterator<() => Promise<unknown>, never>;
  #ids = 0;

  constructor(web: WebClient, producer: OrderedProducer, count: (name: string) => void) {
    this.#web = web;
    this.#producer = producer;
    this.#count = count;
    this.#visits = this.#mix();
  }

  async openAccounts(): Promise<void> {
    await Promise.all(ACCOUNTS.map((account) => this.#book({ ...this.#request('deposit'), account })));
  }

  async visit(): Promise<void> {
    await this.#visits.next().value();
  }

  /** A handler's bug holds up its account for some seconds, so that account is not a shared one. */
  async meetBug(): Promise<void> {
    const account = 'unlucky';
    const { error } = await this.#web.ask({ ...this.#request('faulty'), account });
    strictEqual(error?.code, 'FAILED');
    await this.#book({ ...this.#request('deposit'), account });
    this.#count('bad.handler');
  }

  /** The kinds take turns, so that a short run has them all. */
  *#mix(): Generator<() => Promise<unknown>, never> {
    const pay = (method: string) => this.#book(this.#request(method, { to: pick(ACCOUNTS) }));
    const bad = [
      ...Object.entries(BAD_REQUESTS).map(
        ([name, row]) =>
          () =>
            this.#badRequest(name, ...row),
      ),
      ...Object.entries(BAD_ENVELOPES).map(
        ([name, row]) =>
          () =>
            this.#badEnvelope(name, ...row),
      ),
      () => this.#reuseId(),
    ];
    for (;;) {
      for (const [turn, badVisit] of bad.entries()) {
        yield () => (turn % 2 === 0 ? this.#hold() : this.#book(this.#request('deposit')));
        for (let left = 4; left > 0; left--) yield () => pay('transfer');
        if (this.sendsGifts) yield () => pay('sendGift');
        yield () => this.#repeat();
        yield badVisit;
      }
    }
  }

  #request(method: string, more: WalletRequest['input'] = {}): WalletRequest {
    const input = { cents: 1 + randomBelow(CENTS_MAX), ...more };
    return { account: pick(ACCOUNTS), method, id: `request-${this.#ids++}`, input };
  }

  /** One request in five goes to two web servers at once. */
  async #book(request: WalletRequest): Promise<Answer> {
    const isDouble = randomBelow(5) === 0;
    const [answer, second] = await Promise.all([this.#web.ask(request), isDouble && this.#web.ask(request)]);
    if (isDouble) {
      deepStrictEqual(second, answer);
      this.#count('repeats.atOnce');
    }
    const { status, error } = answer;
    const refusal = request.method === 'capture' ? 'NO_HOLD' : 'NO_MONEY';
    ok(status === 200 || (status === 422 && error?.code === refusal), JSON.stringify({ request, answer }));
    this.bookings.push({ request, answer });
    this.#count(`${error === undefined ? 'booked' : 'refused'}.${request.method}`);
    return answer;
  }

  /** The capture comes at once, around the deadline, or never. */
  async #hold(): Promise<void> {
    const name = `hold-${this.#ids}`;
    const hold = this.#request('hold', { name });
    const { slip } = await this.#book(hold);
    const when = pick(['at once', 'deadline', 'never']);
    if (slip === undefined || when === 'never') return;
    const deadline = slip.timestamp + HOLD_MILLISECONDS;
    if (when === 'deadline') await sleep(Math.max(0, deadline - Date.now() + randomBelow(100) - 60));
    const capture = await this.#book({ ...hold, method: 'capture', id: `capture-${name}` });
    ok((capture.slip?.timestamp ?? 0) < deadline, `${name} was captured after its deadline`);
  }

  async #repeat(): Promise<void> {
    const { request, answer } = pick(this.bookings);
    const isNewServer = this.sendsGifts;
    deepStrictEqual(await this.#web.ask(request), answer);
    this.#count(answer.slip === undefined ? 'repeats.ofRefusal' : 'repeats.later');
    if (isNewServer && answer.slip?.release === 'old') this.#count('repeats.acrossDeploy');
  }

  #reuseId(): Promise<void> {
    const { account, id } = pick(this.bookings).request;
    return this.#badRequest('reusedId', 409, { account, id, input: { cents: CENTS_MAX + 1 } });
  }

  async #badRequest(name: string, status: number, change: Partial<WalletRequest>): Promise<void> {
    const answer = await this.#web.ask({ ...this.#request('deposit'), ...change });
    strictEqual(answer.status, status, `the bad request ${name} gets ${JSON.stringify(answer)}`);
    this.#count(`bad.${name}`);
  }

  async #badEnvelope(name: string, code: string, value: string): Promise<void> {
    const message = { group: pick(ACCOUNTS), value };
    const call = this.#producer.call(TOPIC, SUBSCRIPTION, message, { timeout: PATIENCE_MILLISECONDS });
    await rejects(call, (error: CallError) => {
      strictEqual(error.code, 'REFUSED', `${value} gets ${error}`);
      const reply = Buffer.from(error.details['reply'] as Uint8Array).toString();
      strictEqual(JSON.parse(reply).refusal.code, code, `${value} gets ${reply}`);
      return true;
    });
    this.#count(`bad.${name}`);
  }
}

function pick<T>(items: readonly T[]): T {
  return items[randomBelow(items.length)] as T;
}
