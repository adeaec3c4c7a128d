import type { DeliveredMessage } from '../consumer/delivery.ts';
import type { OpenStep } from '../consumer/steps/open-step.ts';
import { signalIn } from '../consumer/wrapped-signals.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { reasonOf } from '../contracts/reason.ts';
import { RejectMessage } from '../contracts/reject-message.ts';
import { emitWarning } from '../contracts/standard-error.ts';
import { andThen, type Eventually, orElse } from '../typed/eventually.ts';
import type { ServedMethod } from './definition.ts';
import { DeployWaits, spread } from './deploy-waits.ts';
import { type Envelope, envelopeOf, isMethodName, refusalJson } from './envelope.ts';
import { missedField } from './ignored-fields.ts';
import { invalidInput, readInput } from './method-input.ts';
import type { EntityRequest, MethodRunner } from './method-runner.ts';
import { isRefusal, Refusal } from './refusal.ts';

/** For calls that hang. It is below the default of `maxDeliveries`. */
const CALL_ATTEMPTS_MAX = 4;
/** Another call's crashes can take four attempts, and the sixth crash would park the key. */
const SUSPECT_ATTEMPTS_MAX = 5;
/** Other callers of the key wait behind a failing call, and a long pause cures no bug. */
const CALL_PAUSE_MILLISECONDS = 100;
/** The pauses of a send that waits for a newer worker begin with this, and grow slowly. */
const SEND_PAUSE_MILLISECONDS = 100;
const SEND_PAUSE_GROWTH = 1.15;
const SEND_PAUSE_MILLISECONDS_MAX = 30_000;
/** A field's name comes from the sender, and a worker remembers it after a vain wait. */
const PATH_LENGTH_MAX = 200;
const WARNINGS_PER_MINUTE_MAX = 10;

/** Decides for each message whether its method runs, it waits, or it is refused. */
export class RequestRouter {
  readonly #methods: ReadonlyMap<string, ServedMethod>;
  readonly #runner: MethodRunner;
  readonly #clock: ClientClock;
  readonly #unknownCalls: DeployWaits;
  #warnings = { minute: 0, count: 0 };

  constructor(methods: ReadonlyMap<string, ServedMethod>, runner: MethodRunner, clock: ClientClock) {
    this.#methods = methods;
    this.#runner = runner;
    this.#clock = clock;
    this.#unknownCalls = new DeployWaits(clock);
  }

  /** The handler of the entity's consumer. */
  handle(message: DeliveredMessage, step: OpenStep): Eventually<unknown> {
    const envelope = envelopeOf(message);
    const request = { type: envelope.type, message, step };
    return orElse(
      () => this.#route(request, envelope),
      (error) => {
        if (!isRefusal(error)) this.#failed(request, error);
        else if (error.code === 'INVALID_RESULT') this.#invalidResult(request, error);
        else refuse(request, error);
      },
    );
  }

  #route(request: EntityRequest, { method: name, input }: Envelope): Eventually<unknown> {
    const { type, message } = request;
    if (message.group === '') return this.#refuseAndWarn(request, invalidInput('the message has no group'));
    if (name === undefined)
      return this.#refuseAndWarn(
        request,
        invalidInput('the message is no JSON with a method in "call" or "send"'),
      );
    const method = this.#methods.get(name);
    if (method === undefined) return this.#awaitMethod(request, name);
    if (type === 'call' && method.internal) return refuse(request, unknownMethod(name));
    if (type === 'call' && message.attempt > (message.isSuspect ? SUSPECT_ATTEMPTS_MAX : CALL_ATTEMPTS_MAX))
      return this.#refuseAndWarn(request, failedCall());
    return andThen(readInput(method, input), (parsed) => {
      if (!(parsed instanceof Refusal)) {
        const path = missedField(parsed.dropped, message)?.join('.').slice(0, PATH_LENGTH_MAX);
        if (path === undefined) return this.#runner.run(request, method, parsed.value);
        return this.#awaitWorker(request, `${name}.${path}`, unknownField(name, path));
      }
      // The sender has checked the input, so its schema might be newer than this worker's.
      if (type === 'send') return this.#retrySend(message, parsed);
      return parsed.cause === undefined ? refuse(request, parsed) : this.#refuseAndWarn(request, parsed);
    });
  }

  /**
   * Refuses a call at its second exception, because a failure that comes `retryFor` after the first
   * parks the key. The consumer counts timeouts, so those still can.
   */
  #failed(request: EntityRequest, error: unknown): void {
    const { type, message } = request;
    if (type === 'send' || message.settled || signalIn(error) !== undefined) throw error;
    if (message.attempt === 1) {
      message.nack({ delay: CALL_PAUSE_MILLISECONDS, reason: reasonOf(error) });
      throw error;
    }
    this.#refuseAndWarn(request, failedCall({ cause: error }));
  }

  /** To the broker, a refusal is a success. One failed attempt puts the bug into the metrics. */
  #invalidResult(request: EntityRequest, refusal: Refusal): void {
    const { type, message } = request;
    if (type === 'call' && message.attempt === 1 && !message.settled) {
      message.nack({ delay: 0, reason: refusal.message });
      throw refusal;
    }
    this.#refuseAndWarn(request, refusal);
  }

  #awaitMethod(request: EntityRequest, name: string): void {
    if (isMethodName(name)) this.#awaitWorker(request, name, unknownMethod(name));
    else refuse(request, unknownMethod(name));
  }

  /** `need` names what this worker lacks, and a newer one might have. */
  #awaitWorker(request: EntityRequest, need: string, refusal: Refusal): void {
    const { type, message } = request;
    if (type === 'send') this.#retrySend(message, refusal);
    else {
      this.#unknownCalls.postponeUnlessOver(message, need, refusal.message);
      this.#refuseAndWarn(request, refusal);
    }
  }

  /** The subscription's back-off grows too fast to find one new worker among many old ones. */
  #retrySend(message: DeliveredMessage, refusal: Refusal): void {
    const pause = Math.min(
      SEND_PAUSE_MILLISECONDS * SEND_PAUSE_GROWTH ** message.attempt,
      SEND_PAUSE_MILLISECONDS_MAX,
    );
    const reason = reasonOf(refusal);
    message.nack({ delay: spread(pause, this.#clock), reason });
    // The consumer reports what is thrown, and once is enough.
    if (message.attempt === 1) throw new Error(reason);
  }

  /** For refusals that point to a mistake in a program. */
  #refuseAndWarn(request: EntityRequest, refusal: Refusal): void {
    refuse(request, refusal);
    const minute = Math.floor(this.#clock.now() / 60_000);
    if (minute !== this.#warnings.minute) this.#warnings = { minute, count: 0 };
    if (++this.#warnings.count > WARNINGS_PER_MINUTE_MAX) return;
    const { topic, group, sequence } = request.message;
    const text = `entity ${topic} refused message ${sequence} of ${JSON.stringify(group)}: ${reasonOf(refusal)}`;
    emitWarning(text.replace(/\p{Cc}/gu, ' '), { type: 'SeriatimWarning', code: 'SERIATIM_ENTITY_REFUSED' });
  }
}

/** The sender of a send has committed its own step, so that message must not vanish. */
function refuse({ type, message, step }: EntityRequest, refusal: Refusal): void {
  if (type === 'send')
    throw new RejectMessage(`a ${message.timer ? 'timer' : 'send'} was refused: ${refusal.message}`);
  if (message.group !== '') step.reply(refusalJson(refusal), { refused: true });
}

const unknownMethod = (name: string): Refusal =>
  new Refusal(`the worker offers no method ${JSON.stringify(name)}`, { code: 'UNKNOWN_METHOD' });

const unknownField = (name: string, path: string): Refusal =>
  invalidInput(
    `the worker's schema lacks the field ${path} in the input of ${name}; deploy a worker that has it, or leave it out`,
  );

const failedCall = (options: ErrorOptions = {}): Refusal =>
  new Refusal("the method has failed at each attempt; the worker's log has the cause", {
    ...options,
    code: 'FAILED',
  });
