import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { ClientClock } from '@seriatim/client/internal';
import type { Action, ActionContext } from './action.ts';
import { Fields, invalid } from './fields.ts';
import type { SqsLimits } from './limits.ts';
import { MESSAGE_ACTIONS } from './message-actions.ts';
import { QUEUE_ACTIONS } from './queue-actions.ts';
import { SqsError, toSqsError } from './sqs-error.ts';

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
  Object.entries({ ...QUEUE_ACTIONS, ...MESSAGE_ACTIONS }).map(([name, action]) => [
    `AmazonSQS.${name}`,
    action,
  ]),
);

export interface RequestHandlerOptions extends Pick<ActionContext, 'catalog' | 'queues'> {
  readonly clock: ClientClock;
  readonly limits: SqsLimits;
  readonly scheme: string;
  /** Throws if the headers do not allow the request. Returns the same check for its body. */
  readonly admit: (request: IncomingMessage) => (body: Buffer) => void;
}

interface Connection {
  requests: number;
  state: 'admitted' | 'unknown';
}

/** Speaks the JSON protocol of SQS: it turns HTTP requests into actions, and results into JSON. */
export class RequestHandler {
  /** If true, each response ends its connection. */
  closing = false;
  readonly #options: RequestHandlerOptions;
  /**
   * Bytes of requests and unread answers. A signature can be checked only after its body, so
   * connections without an admitted request have their own count, and can't block the others.
   */
  readonly #pendingBytes = { admitted: 0, unknown: 0 };
  readonly #connections = new WeakMap<Socket, Connection>();

  constructor(options: RequestHandlerOptions) {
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
    const late = new Promise<never>((_resolve, reject) => {
      cancel = this.#options.clock.schedule(ANSWER_MILLISECONDS_MAX, () => {
        const reason = request.complete
          ? 'the cluster did not answer in time (outcome: unknown)'
          : 'the body of the request did not arrive in time';
        reject(new SqsError('ServiceUnavailable', reason));
        gone.abort();
      });
    });
    try {
      this.#respond(response, 200, await Promise.race([late, this.#run(request, connection, gone.signal)]));
    } catch (thrown) {
      const { type, code, status, message } = toSqsError(thrown);
      response.setHeader('x-amzn-query-error', `${code};${status < 500 ? 'Sender' : 'Receiver'}`);
      this.#respond(response, status, { __type: `com.amazonaws.sqs#${type}`, message });
    } finally {
      cancel();
    }
  }

  async #run(request: IncomingMessage, connection: Connection, signal: AbortSignal): Promise<object> {
    const { catalog, queues, limits, scheme, admit } = this.#options;
    const admitBody = admit(request);
    const action = actionOf(request);
    const bytes = Number(request.headers['content-length']);
    const isSend = String(request.headers['x-amz-target']).includes('SendMessage');
    const { requestBytesMax } = limits;
    const bytesMax = isSend ? requestBytesMax : Math.min(requestBytesMax, SMALL_BODY_BYTES_MAX);
    if (!(bytes <= bytesMax)) {
      const why = isSend ? '(limit requestBytesMax)' : 'for this action';
      throw invalid('Content-Length', `given, and at most ${bytesMax} ${why}`);
    }
    const unknown = this.#meter('unknown');
    const admitted = this.#meter('admitted');
    try {
      const chunks: Buffer[] = [];
      // Only bytes that have arrived count, so a caller can't reserve the space with headers alone.
      for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        if (connection.state === 'admitted') admitted.add(chunk.length);
        else if (bytes > SMALL_BODY_BYTES_MAX) unknown.add(chunk.length);
        const small = (chunks.at(-1)?.length ?? CHUNK_BYTES_MIN) < CHUNK_BYTES_MIN ? chunks.pop() : undefined;
        chunks.push(small === undefined ? chunk : Buffer.concat([small, chunk]));
      }
      const body = Buffer.concat(chunks.splice(0));
      admitBody(body);
      unknown.clear();
      if (connection.state === 'unknown') admitted.add(body.length);
      connection.state = 'admitted';
      const origin = `${scheme}://${request.headers.host}`;
      const region = REGION.exec(request.headers.authorization ?? '')?.[1] ?? 'us-east-1';
      const traceHeader = request.headersDistinct['x-amzn-trace-id']?.[0];
      return await action({ request: parse(body), catalog, queues, origin, region, traceHeader, signal });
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

  #respond(response: ServerResponse, status: number, body: object): void {
    const bytes = Buffer.from(JSON.stringify(body));
    // Discards what a refused request still sends, so that its client can read the answer.
    response.req.resume();
    if (this.closing) response.setHeader('connection', 'close');
    response.writeHead(status, {
      'content-type': 'application/x-amz-json-1.0',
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
function actionOf({ method, headers }: IncomingMessage): Action {
  const target = headers['x-amz-target'];
  if (method !== 'POST' || typeof target !== 'string') {
    const message =
      'this endpoint speaks only the JSON protocol of SQS; use an AWS library from 2024 or later';
    throw new SqsError('UnsupportedOperation', message);
  }
  const action = ACTIONS.get(target);
  if (action !== undefined) return action;
  throw new SqsError('UnsupportedOperation', `this endpoint does not offer ${target}`);
}

function parse(body: Buffer): Fields {
  try {
    return new Fields(JSON.parse(body.toString()), 'the body');
  } catch {
    throw invalid('the body', 'a JSON object');
  }
}
