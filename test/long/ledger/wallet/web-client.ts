import { setTimeout as sleep } from 'node:timers/promises';
import { PATIENCE_MILLISECONDS } from '../steps/step-cluster.ts';
import type { Fleet } from './fleet.ts';
import type { Slip } from './wallets.mjs';

const RETRY_MILLISECONDS = 100;
/** The kills explain no other status that asks for a repeat. A parked account gives 423. */
const PASSING_STATUSES = [429, 503, 504];

export interface WalletRequest {
  readonly account: string;
  readonly method: string;
  readonly id: string;
  readonly input: { readonly cents?: number; readonly to?: string; readonly name?: string };
  /** Replaces the JSON of `input`. */
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Answer {
  readonly status: number;
  readonly slip?: Slip;
  readonly error?: { readonly code: string; readonly retry: boolean };
}

/** Follows the manual: it repeats a request that has no answer, or an error with `retry`. */
export class WebClient {
  readonly #servers: Fleet;
  readonly #count: (name: string) => void;
  readonly #failed: AbortSignal;
  #attempts = 0;

  constructor(servers: Fleet, count: (name: string) => void, failed: AbortSignal) {
    this.#servers = servers;
    this.#count = count;
    this.#failed = failed;
  }

  /** Gives the final answer. */
  async ask(request: WalletRequest): Promise<Answer> {
    const end = performance.now() + PATIENCE_MILLISECONDS;
    for (; ; await sleep(RETRY_MILLISECONDS)) {
      this.#failed.throwIfAborted();
      const answer = await this.#attempt(request);
      if (answer !== undefined && !answer.error?.retry) return answer;
      const isExplained = answer === undefined || PASSING_STATUSES.includes(answer.status);
      if (!isExplained || performance.now() > end)
        throw new Error(
          `${request.method} ${request.id} of ${request.account} gets ${JSON.stringify(answer)}`,
        );
      this.#count(`repeats.after${answer?.status ?? 'NoAnswer'}`);
    }
  }

  async #attempt({ account, method, id, input, body, headers }: WalletRequest): Promise<Answer | undefined> {
    const url = `http://127.0.0.1:${this.#servers.port(this.#attempts++)}/${account}/${method}`;
    const response = await fetch(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': id, 'x-user': account, ...headers },
      body: body ?? JSON.stringify(input),
    }).catch(() => undefined);
    const text = await response?.text().catch(() => undefined);
    if (response === undefined || text === undefined) return undefined;
    const { status, ok } = response;
    return ok ? { status, slip: JSON.parse(text) } : { status, error: JSON.parse(text).error };
  }
}
