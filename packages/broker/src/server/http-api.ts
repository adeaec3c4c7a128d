import type { IncomingMessage, ServerResponse } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '@seriatim/multiraft';
import {
  type CallRequest,
  type CreateSubscriptionRequest,
  type CreateTopicRequest,
  type MethodName,
  RefusalError,
  responseToJson,
} from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { Api } from '../api/api.ts';
import { pause } from '../runtime/deadline.ts';
import { timeSlices } from '../runtime/time-slices.ts';
import { httpAttempt } from './attempt-header.ts';
import { type BodySize, discardBody, jsonSizeOf, parsedBytesOf, readBody, valueSizeOf } from './http-body.ts';
import { serveCancel } from './http-cancel.ts';
import { serveEvents } from './http-events.ts';
import { type JsonSubscription, jsonRequestOf } from './http-json-request.ts';
import { serveLines } from './http-lines.ts';
import { serveCall, serveSend, serveState, statusOfCall } from './http-messages.ts';
import { HttpPresence } from './http-presence.ts';
import {
  HTTP_ROUTES,
  type HttpExchange,
  type HttpRouteName,
  type RouteMatch,
  readTarget,
} from './http-routes.ts';
import type { UnsentBytes } from './unsent-bytes.ts';

/** Most bytes of all requests being read or handled. Above it, callers get OVERLOADED. */
const BYTES_IN_FLIGHT_MAX: number = 32 * 1024 * 1024;
/** Such a request always has space. So nobody can keep operators out with large ones. */
const SMALL_BYTES_MAX: number = 8 * 1024;
/** What a call may take. */
const CALL_MILLISECONDS = 30_000;
const FINISH_LOOK_MILLISECONDS = 10;

/** What the calls over HTTP need of their node. */
export interface HttpApiOptions {
  readonly api: Api;
  readonly clock: Clock;
  readonly messageBytesMax: number;
  /** Streams share this limit with those of gRPC. */
  readonly unsent: UnsentBytes;
}

/** The body of one request, which counts for the bytes of the port. */
interface HeldBody {
  readonly read: () => Promise<Buffer>;
  readonly release: () => void;
}

/** Serves the calls of the HTTP port: `/api/NAME` and the plain routes. */
export class HttpApi {
  readonly #options: HttpApiOptions;
  /** The requests to plain routes that are under way. */
  readonly #exchanges = new Set<AbortController>();
  readonly #presence = new HttpPresence();
  #bytesInFlight = 0;
  #isFinishing = false;
  #turn: Promise<void> | null = null;

  constructor(options: HttpApiOptions) {
    this.#options = options;
  }

  /**
   * Serves `POST /api/NAME`: the call NAME with JSON in place of protobuf. A streaming call answers
   * with one line for each response. Rejects with a refusal, which the caller must send.
   */
  async serve(
    name: string,
    caller: Caller,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { api, clock } = this.#options;
    if (!api.answers(name) && !api.streams(name) && name !== 'OrderedProduce') {
      throw new RefusalError('UNSUPPORTED', 'HTTP does not offer this call');
    }
    await this.#holding(name, { caller, request, response }, jsonSizeOf(request), async (body) => {
      if (name === 'Call') return this.#call(caller, request, response, body);
      const json = await body.read();
      // Several large requests in one turn would block the node for long enough to cause an election.
      const slices = timeSlices(clock);
      if (json.length > SMALL_BYTES_MAX && slices.over) await slices.next();
      const given = jsonRequestOf(name, request, json);
      if (api.streams(name)) return serveLines(this.#options, name, caller, given, response);
      const deadline = clock.now() + CALL_MILLISECONDS;
      const confirmWaiting = this.#presence.confirmationOf(request.socket);
      const attempt = httpAttempt(request);
      const controls = { confirmWaiting, attempt };
      if (name === 'CreateSubscription' && (given as JsonSubscription).named.length > 0) {
        // Only a declaration can name a false or a 0.
        const { named, ...subscription } = given as JsonSubscription;
        const declaration = { subscription, named, ensure: false, firstOnly: false };
        await api.answer('DeclareSubscription', caller, declaration, deadline, controls);
      }
      const answer = await (name === 'OrderedProduce'
        ? api.produce(name, caller, given as Buffer, deadline, attempt)
        : api.answer(name, caller, given as never, deadline, controls));
      await this.#refuseRiskyDifference(name, caller, given, answer, deadline);
      sendAnswer(response, name, answer);
    }).catch(async (error: unknown) => {
      await discardBody(request, clock);
      throw error;
    });
  }

  /** Serves a plain route. Rejects like {@link serve}. */
  async serveRoute(
    match: RouteMatch,
    caller: Caller,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { api, clock, messageBytesMax } = this.#options;
    const { action, method } = HTTP_ROUTES[match.name];
    if (response.destroyed) return;
    const controller = new AbortController();
    const abort = (): void => controller.abort();
    response.once('close', abort);
    this.#exchanges.add(controller);
    try {
      if (this.#isFinishing) throw shuttingDown();
      const target = readTarget(match, request, response);
      const { signal } = controller;
      const exchange = { api, clock, messageBytesMax, caller, request, response, signal, ...target };
      const size =
        method === 'POST' && match.name !== 'cancel' ? valueSizeOf(request, messageBytesMax) : null;
      await this.#holding(action, exchange, size, (body) => this.#route(match.name, exchange, body));
    } catch (error) {
      await discardBody(request, clock);
      throw error;
    } finally {
      // An abort is costly, and only a stream can leave work behind.
      if (!api.streams(action)) response.off('close', abort);
      this.#exchanges.delete(controller);
    }
  }

  /**
   * Ends the event streams and the retries of the plain routes, and refuses later requests to them.
   * Waits until those under way are answered, at most `milliseconds`.
   */
  async finishCalls(milliseconds: number): Promise<void> {
    const { clock } = this.#options;
    this.#isFinishing = true;
    this.#presence.stop();
    for (const exchange of this.#exchanges) exchange.abort(shuttingDown());
    const end = clock.now() + milliseconds;
    while (this.#exchanges.size > 0 && clock.now() < end) await pause(clock, FINISH_LOOK_MILLISECONDS);
  }

  #route(name: HttpRouteName, exchange: HttpExchange, body: HeldBody): Promise<void> {
    switch (name) {
      case 'send':
        return serveSend(exchange, body.read);
      case 'call':
        return serveCall(exchange, body.read, body.release);
      case 'cancel':
        return serveCancel(exchange, this.#presence.confirmationOf(exchange.request.socket));
      case 'state':
        return serveState(exchange);
      case 'events':
        return serveEvents(exchange, this.#options.unsent);
    }
  }

  /**
   * Counts a request against the limits of the port and of its caller while `work` runs. A call
   * releases its bytes earlier: it may wait for a minute, and waiting calls have their own limit.
   */
  async #holding(
    name: MethodName,
    { caller, request, response }: Pick<HttpExchange, 'caller' | 'request' | 'response'>,
    size: BodySize | null,
    work: (body: HeldBody) => Promise<void>,
  ): Promise<void> {
    let heldBytes = 0;
    const reserve = (bytes: number, bodyBytes = bytes): void => {
      const others = this.#bytesInFlight - heldBytes;
      if (bodyBytes > SMALL_BYTES_MAX) this.#requireSpace(others, bytes);
      this.#bytesInFlight = others + bytes;
      heldBytes = bytes;
    };
    const read = async (): Promise<Buffer> => {
      if (size === null) return Buffer.alloc(0);
      const confirmWaiting = this.#presence.confirmationOf(request.socket);
      const body = await readBody(request, response, size, reserve);
      if (size.isJson) reserve(parsedBytesOf(body), body.length);
      await this.#endOfTurn();
      await confirmWaiting();
      return body;
    };
    const release = caller.hold(name, this.#options.api.streams(name) ? 'streams' : 'requestsInFlight');
    try {
      reserve(size?.declaredBytes ?? 0);
      await work({ read, release: () => reserve(0) });
    } finally {
      reserve(0);
      release();
    }
  }

  #requireSpace(heldBytes: number, bytes: number): void {
    if (heldBytes > 0 && heldBytes + bytes > BYTES_IN_FLIGHT_MAX)
      throw new RefusalError('OVERLOADED', 'too many large requests are being handled; try again');
    this.#options.api.memory?.requireSpace(heldBytes, bytes);
  }

  /**
   * Lets the requests of one turn of the event loop go on together, in their order. So they share
   * one write to each other node. Each keeps its own checks, deadline and answer.
   */
  #endOfTurn(): Promise<void> {
    this.#turn ??= nextTurn().then(() => {
      this.#turn = null;
    });
    return this.#turn;
  }

  async #call(
    caller: Caller,
    request: IncomingMessage,
    response: ServerResponse,
    { read, release: onStored }: HeldBody,
  ): Promise<void> {
    const { api, clock } = this.#options;
    // No limit counts the JSON during the wait, so no variable may keep it.
    const given = await read().then((body) => jsonRequestOf('Call', request, body));
    const controls = { signal: signalOf(response), onStored, attempt: httpAttempt(request) };
    const answer = await api.answer(
      'Call',
      caller,
      given as CallRequest,
      clock.now() + CALL_MILLISECONDS,
      controls,
    );
    sendAnswer(response, 'Call', answer, answer.answer ? statusOfCall(answer.answer) : 200);
  }

  /**
   * These two calls only hint that what exists has other settings. A declaration changes nothing
   * then, and fails if the difference puts data at risk.
   */
  async #refuseRiskyDifference(
    name: MethodName,
    caller: Caller,
    given: unknown,
    answer: unknown,
    deadline: number,
  ): Promise<void> {
    if (name !== 'CreateTopic' && name !== 'CreateSubscription') return;
    if (!(answer as { readonly hint: string }).hint) return;
    const { api } = this.#options;
    const declaration = { named: [], ensure: false };
    if (name === 'CreateTopic')
      await api.answer(
        'DeclareTopic',
        caller,
        { ...declaration, topic: given as CreateTopicRequest },
        deadline,
      );
    else {
      const subscription = given as CreateSubscriptionRequest;
      await api.answer(
        'DeclareSubscription',
        caller,
        { ...declaration, subscription, firstOnly: false },
        deadline,
      );
    }
  }
}

function sendAnswer(response: ServerResponse, name: MethodName, answer: unknown, status = 200): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(responseToJson(name, answer));
}

/** Aborts when the client is gone. */
function signalOf(response: ServerResponse): AbortSignal {
  const controller = new AbortController();
  if (response.destroyed) controller.abort();
  response.once('close', () => {
    if (!response.writableEnded) controller.abort();
  });
  return controller.signal;
}

const shuttingDown = (): RefusalError => new RefusalError('SHUTTING_DOWN', 'this node is shutting down');
