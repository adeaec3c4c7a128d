import { isUtf8 } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { ClientClock } from '@seriatim/client/internal';
import { type Action, type ActionContext, queueName } from '../action.ts';
import { Fields, invalid } from '../fields.ts';
import type { SqsLimits } from '../limits.ts';
import { MESSAGE_ACTIONS } from '../message-actions.ts';
import { QUEUE_ACTIONS } from '../queue-actions.ts';
import { SqsError, toSqsError } from '../sqs-error.ts';
import { type AccessKey, allGrants, authorize } from './access-keys.ts';
import type { Monitor } from './monitor.ts';
import { checkBearer, checkSignature } from './signature.ts';

/** Longer than the longest poll, and shorter than the time after which boto3 gives up. */
const ANSWER_MILLISECONDS_MAX = 30_000;
/** For all actions except sends. It is low because parsing can multiply JSON's size by 25. */
const SMALL_BODY_BYTES_MAX = 16 * 1024;
/** Smaller chunks of a body are joined, because each chunk costs about 200 bytes of memory. */
const CHUNK_BYTES_MIN = 4_096;
/** AWS libraries send one request at a time, but the previous answer may still be closing. */
const CONNECTION_REQUESTS_MAX = 2;
const REGION = /\/([\w-]{1,64})\/sqs\/aws4_request/;
const ACTIONS: ReadonlyMap<string, Action> = new Map(
  Object.entries({ ...QUEUE_ACTIONS, ...MESSAGE_ACTIONS }),
);
/** A library of the Query protocol can show an error only if it is XML. */
const QUERY_REFUSAL =
  '<ErrorResponse><Error><Type>Sender</Type><Code>AWS.SimpleQueueService.UnsupportedOperation</Code>' +
  '<Message>this endpoint speaks only the JSON protocol of SQS; use an AWS library from 2024 or later' +
  '</Message></Error><RequestId>none</RequestId></ErrorResponse>';
/** The names of this machine. */
export const LOOPBACK: RegExp = /^(?:localhost|127(?:\.\d{1,3}){3}|::1|\[::1\])$/i;

export interface RequestHandlerOptions extends Pick<ActionContext, 'catalog' | 'queues' | 'strict'> {
  readonly clock: ClientClock;
  readonly limits: SqsLimits;
  readonly scheme: string;
  readonly monitor: Monitor;
  /** Allows any Host header without access keys. */
  readonly insecure: boolean;
}

interface Connection {
  requests: number;
  state: 'admitted' | 'unknown';
}

/** Speaks the JSON protocol of SQS: it turns HTTP requests into actions, and results into JSON. */
export class RequestHandler {
  /** If true, each response ends its connection. */
  closing = false;
  /** Undefined: any credentials will do. */
  keys: ReadonlyMap<string, AccessKey> | undefined;
  readonly #options: RequestHandlerOptions;
  /**
   * Bytes of requests and unread answers. A signature can be checked only after its body, so
   * connections without an admitted request have their own count, and can't block the others.
   */
  readonly #pendingBytes = { admitted: 0, unknown: 0 };
  readonly #connections = new WeakMap<Socket, Connection>();

  constructor(options: RequestHandlerOptions, keys: RequestHandler['keys']) {
    this.keys = keys;
    this.#options = options;
  }

  /** Answers a request. Never rejects. */
  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const connection = this.#connections.get(request.socket) ?? { requests: 0, state: 'unknown' };
    this.#connections.set(request.socket, connection);
    if (++connection.requests > CONNECTION_REQUESTS_MAX) return void request.socket.destroy();
    const gone = new AbortController();
    response.once('close', () => {
      connection.requests--;
      if (!response.writableEnded) gone.abort();
      // Node does not abort a request that already has its answer. Without this, the bytes of a
      // stalled upload would count for ever.
      if (gone.signal.aborted && !request.complete) request.destroy();
    });
    let cancel = (): void => {};
    let delayReason = (): string | undefined => undefined;
    const explainDelay: ActionContext['explainDelay'] = (reason) => {
      delayReason = reason;
    };
    const late = new Promise<never>((_resolve, reject) => {
      cancel = this.#options.clock.schedule(ANSWER_MILLISECONDS_MAX, () => {
        const reason = request.complete
          ? (delayReason() ?? 'the cluster did not answer in time (outcome: unknown)')
          : 'the body of the request did not arrive in time';
        reject(new SqsError('ServiceUnavailable', reason));
        gone.abort();
      });
    });
    const { clock, monitor } = this.#options;
    const began = clock.now();
    const name = actionName(request);
    let outcome = 'OK';
    try {
      if (name === undefined) return await this.#answerOther(request, response);
      const running = this.#run(name, request, connection, { signal: gone.signal, explainDelay });
      const result = await Promise.race([late, running]);
      this.#respond(response, 200, JSON.stringify(result));
    } catch (thrown) {
      const { type, code, status, message } = toSqsError(thrown);
      outcome = type;
      response.setHeader('x-amzn-query-error', `${code};${status < 500 ? 'Sender' : 'Receiver'}`);
      this.#respond(response, status, JSON.stringify({ __type: `com.amazonaws.sqs#${type}`, message }));
    } finally {
      cancel();
      if (name !== undefined)
        monitor.record(ACTIONS.has(name) ? name : 'other', outcome, clock.now() - began);
    }
  }

  /** Answers what is not the JSON protocol. */
  async #answerOther({ url, headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    const { monitor, queues } = this.#options;
    if (url === '/readyz') await monitor.requireReady();
    if (url === '/readyz' || url === '/livez') return this.#respond(response, 200, 'ok\n', 'text/plain');
    if (url !== '/metrics') return this.#respond(response, 400, QUERY_REFUSAL, 'text/xml');
    if (this.keys === undefined) this.#requireLocal(headers.host);
    else checkBearer(headers.authorization ?? '', this.keys.values());
    const gauges = { sqs_open_queues: queues.size, sqs_pending_bytes: this.#pendingBytes.admitted };
    this.#respond(response, 200, monitor.metrics(gauges), 'text/plain; version=0.0.4');
  }

  /** A web page can make its own name point to this machine, but it can't change this header. */
  #requireLocal(host = ''): void {
    if (this.#options.insecure || LOOPBACK.test(host.replace(/:\d+$/, ''))) return;
    const message = 'without access keys, the Host header must name this machine: localhost';
    throw new SqsError('AccessDenied', message);
  }

  async #run(
    name: string,
    request: IncomingMessage,
    connection: Connection,
    waiting: Pick<ActionContext, 'signal' | 'explainDelay'>,
  ): Promise<object> {
    const { catalog, queues, limits, scheme, strict } = this.#options;
    if (this.keys === undefined) this.#requireLocal(request.headers.host);
    const admitBody = this.keys && checkSignature(request, this.keys, Date.now());
    const action = ACTIONS.get(name);
    if (!action) throw new SqsError('UnsupportedOperation', `this endpoint does not offer ${name}`);
    const declaredBytes = Number(request.headers['content-length'] ?? 0);
    const isSend = name.startsWith('SendMessage');
    const { requestBytesMax } = limits;
    const bytesMax = isSend ? requestBytesMax : Math.min(requestBytesMax, SMALL_BODY_BYTES_MAX);
    const why = isSend ? '(limit requestBytesMax)' : 'for this action';
    if (declaredBytes > bytesMax) throw invalid('Content-Length', `at most ${bytesMax} ${why}`);
    const unknown = this.#meter('unknown');
    const admitted = this.#meter('admitted');
    try {
      const chunks: Buffer[] = [];
      let bytes = 0;
      // Only bytes that have arrived count, so a caller can't reserve the space with headers alone.
      for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        bytes += chunk.length;
        if (bytes > bytesMax) throw invalid('the body', `at most ${bytesMax} bytes ${why}`);
        if (connection.state === 'admitted') admitted.add(chunk.length);
        else if (Math.max(bytes, declaredBytes) > SMALL_BODY_BYTES_MAX) unknown.add(chunk.length);
        const small = (chunks.at(-1)?.length ?? CHUNK_BYTES_MIN) < CHUNK_BYTES_MIN ? chunks.pop() : undefined;
        chunks.push(small === undefined ? chunk : Buffer.concat([small, chunk]));
      }
      const body = Buffer.concat(chunks.splice(0));
      const key = admitBody?.(body);
      unknown.clear();
      if (connection.state === 'unknown') admitted.add(body.length);
      connection.state = 'admitted';
      const origin = `${scheme}://${request.headers.host}`;
      const region = REGION.exec(request.headers.authorization ?? '')?.[1] ?? 'us-east-1';
      const traceHeader = request.headersDistinct['x-amzn-trace-id']?.[0];
      const context = { askedAt: Date.now(), catalog, queues, origin, region, traceHeader, ...waiting };
      const grants = await (key?.grants ?? allGrants)();
      const fields = parse(body);
      if (name === 'CreateQueue' || name === 'GetQueueUrl') authorize(grants, name, fields.text('QueueName'));
      else if (name !== 'ListQueues') authorize(grants, name, queueName(fields));
      return await action({ ...context, request: fields, grants, strict });
    } finally {
      unknown.clear();
      admitted.clear();
    }
  }

  /** Counts the bytes of one request. `add` throws above the limit. */
  #meter(state: Connection['state']): { add(bytes: number): void; clear(): void } {
    let counted = 0;
    const add = (bytes: number): void => {
      counted += bytes;
      this.#pendingBytes[state] += bytes;
      if (bytes <= 0 || this.#pendingBytes[state] <= this.#options.limits.pendingBytesMax) return;
      throw new SqsError('RequestThrottled', 'too many requests are in progress (limit pendingBytesMax)');
    };
    return { add, clear: () => add(-counted) };
  }

  #respond(
    response: ServerResponse,
    status: number,
    body: string,
    type = 'application/x-amz-json-1.0',
  ): void {
    const bytes = Buffer.from(body);
    // Discards what a refused request still sends, so that its client can read the answer.
    response.req.resume();
    if (this.closing) response.setHeader('connection', 'close');
    response.writeHead(status, {
      'content-type': type,
      'content-length': bytes.length,
      'x-amzn-requestid': randomUUID(),
    });
    response.end(bytes);
    if (bytes.length <= SMALL_BODY_BYTES_MAX || response.req.socket.destroyed) return;
    // A client that does not read a large answer keeps it in memory.
    this.#pendingBytes.admitted += bytes.length;
    const cancel = this.#options.clock.schedule(ANSWER_MILLISECONDS_MAX, () => {
      response.req.socket.destroy();
      release();
    });
    const release = (): void => {
      cancel();
      response.off('close', release);
      this.#pendingBytes.admitted -= bytes.length;
    };
    response.on('close', release);
  }
}

/** A web page can't set this header for another origin, so it can't use a local endpoint. */
function actionName({ method, headers }: IncomingMessage): string | undefined {
  return method === 'POST' ? /^AmazonSQS\.(.*)/.exec(String(headers['x-amz-target']))?.[1] : undefined;
}

function parse(body: Buffer): Fields {
  if (!isUtf8(body)) throw invalid('the body', 'UTF-8');
  try {
    return new Fields(JSON.parse(body.toString()), 'the body');
  } catch {
    throw invalid('the body', 'a JSON object');
  }
}
