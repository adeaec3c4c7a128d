/** The service Testing on gRPC. */
import type { ServerUnaryCall, UntypedServiceImplementation } from '@grpc/grpc-js';
import { type AdvanceClockRequest, RefusalError, unaryHandler } from '@seriatim/protocol';
import { defaultGrpcLimits } from '../../server/grpc-server.ts';

/** The longest time that a timer of Node.js can wait. */
const TIMER_MILLISECONDS_MAX = 2 ** 31 - 1;
/** The node answers this long before the caller's deadline, but at most this part earlier. */
const MARGIN_MILLISECONDS = 150;
const MARGIN_PART = 0.1;

/** One call of Testing, from its start until it is answered. */
export class TestingCall {
  /** What the call waits for. Its DEADLINE says this. */
  waitsFor = 'an earlier AdvanceClock or Restart has not ended';
  readonly #ended = new AbortController();

  /** Makes {@link wait} reject, now and later. */
  end(refusal: RefusalError): void {
    this.#ended.abort(refusal);
  }

  /** Settles as `promise` does, unless the call ends first. */
  wait<Result>(promise: Promise<Result>): Promise<Result> {
    const { signal } = this.#ended;
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(signal.reason);
      if (signal.aborted) abort();
      signal.addEventListener('abort', abort);
      void promise.then(resolve, reject).then(() => signal.removeEventListener('abort', abort));
    });
  }
}

/** What the calls do. Each rejects when its call ends. */
export interface TestingAnswers {
  /** Resolves with the node's time. */
  advance(milliseconds: number, call: TestingCall): Promise<number>;
  drain(call: TestingCall): Promise<void>;
  restart(call: TestingCall): Promise<void>;
}

/** Serves Testing for all starts of one node, and ends each call at its deadline. */
export class TestingCalls {
  readonly handlers: UntypedServiceImplementation;
  readonly #open = new Map<TestingCall, Promise<unknown>>();

  constructor(answers: TestingAnswers) {
    this.handlers = {
      AdvanceClock: unaryHandler(async ({ byMs }: AdvanceClockRequest, grpc) => ({
        nowMs: await this.#serve('AdvanceClock', grpc, (call) => answers.advance(byMs, call)),
      })),
      Drain: unaryHandler((_request, grpc) =>
        this.#serve('Drain', grpc, (call) => answers.drain(call)).then(() => ({})),
      ),
      Restart: unaryHandler((_request, grpc) =>
        this.#serve('Restart', grpc, (call) => answers.restart(call)).then(() => ({})),
      ),
    };
  }

  /** Resolves when the calls that are open now have their answers. */
  answered(): Promise<unknown> {
    return Promise.allSettled(this.#open.values());
  }

  endAll(refusal: RefusalError): void {
    for (const call of this.#open.keys()) call.end(refusal);
  }

  async #serve<Result>(
    name: string,
    grpc: Pick<ServerUnaryCall<unknown, unknown>, 'cancelled' | 'getDeadline' | 'once'>,
    answer: (call: TestingCall) => Promise<Result>,
  ): Promise<Result> {
    const call = new TestingCall();
    const late = (): void =>
      call.end(new RefusalError('DEADLINE', `${name} did not end in time: ${call.waitsFor}`));
    const timer = setTimeout(late, timeFor(Number(grpc.getDeadline())));
    grpc.once('cancelled', late);
    if (grpc.cancelled) late();
    const answered = answer(call);
    this.#open.set(call, answered);
    try {
      return await answered;
    } finally {
      clearTimeout(timer);
      this.#open.delete(call);
    }
  }
}

/** Milliseconds for a call with this deadline. Unlike other calls, it may take over a minute. */
function timeFor(deadline: number): number {
  if (!Number.isFinite(deadline)) return defaultGrpcLimits.deadlineMilliseconds.default;
  const left = Math.max(0, deadline - Date.now());
  return Math.min(left - Math.min(MARGIN_MILLISECONDS, left * MARGIN_PART), TIMER_MILLISECONDS_MAX);
}
