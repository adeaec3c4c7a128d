/** How the HTTP port says no: a status, and JSON with a code and a sentence. */
import { type ServerResponse, STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import { status } from '@grpc/grpc-js';
import { ERRORS, type ErrorCode, RefusalError } from '@seriatim/protocol';

const HTTP_STATUS: Readonly<Partial<Record<status, number>>> = {
  [status.INVALID_ARGUMENT]: 400,
  [status.OUT_OF_RANGE]: 400,
  [status.UNAUTHENTICATED]: 401,
  [status.PERMISSION_DENIED]: 403,
  [status.NOT_FOUND]: 404,
  [status.ALREADY_EXISTS]: 409,
  [status.FAILED_PRECONDITION]: 409,
  [status.RESOURCE_EXHAUSTED]: 429,
  [status.UNIMPLEMENTED]: 501,
  [status.UNAVAILABLE]: 503,
  [status.DEADLINE_EXCEEDED]: 504,
};

/** The status and the sentence for the errors of Node's parser. */
const UNREADABLE: Readonly<Record<string, readonly [number, string]>> = {
  HPE_INVALID_EOF_STATE: [400, 'the connection ended before the whole request had arrived'],
  HPE_INVALID_URL: [400, 'the URL has a character that must be percent-encoded'],
  HPE_HEADER_OVERFLOW: [431, 'the URL and the headers are too long'],
  HPE_CHUNK_EXTENSIONS_OVERFLOW: [413, 'the extensions of a chunk are too long'],
  ERR_HTTP_REQUEST_TIMEOUT: [408, 'the request did not arrive in time'],
};

/** A refusal for which HTTP has a more exact status than its code has. */
export class HttpRefusal extends RefusalError {
  readonly status: number;

  constructor(status: number, message: string, code: ErrorCode = 'INVALID_REQUEST') {
    super(code, message);
    this.status = status;
  }
}

/** The refusal of a wrong parameter or header. */
export const invalid = (message: string): RefusalError => new RefusalError('INVALID_REQUEST', message);

/** Shows a caller's text in a sentence. */
export const quoted = (text: string): string => JSON.stringify(text.slice(0, 100));

/** What a refusal's JSON says. */
export function refusalBody({
  code,
  message,
  outcome,
  reached: limit,
  firstReceipt: first,
  refusedRun,
}: RefusalError): object {
  const firstReceipt = first && {
    ...first,
    position: `${first.routeEpoch}:${first.sequence}`,
    run: refusedRun,
  };
  return { error: { code, message, outcome, limit, firstReceipt } };
}

/** The refusal as one line of JSON, without the line break. */
const refusalJson = (refusal: RefusalError): string => JSON.stringify(refusalBody(refusal));

/** Answers with `{"error": …}`. In a stream that has begun, this is the last line. */
export function sendRefusal(response: ServerResponse, refusal: RefusalError): void {
  const { code, reached } = refusal;
  if (!response.headersSent) {
    if (reached !== undefined) response.setHeader('retry-after', Math.ceil(reached.retryAfterMs / 1_000));
    if (code === 'UNAUTHENTICATED') response.setHeader('www-authenticate', 'Bearer');
    const status = refusal instanceof HttpRefusal ? refusal.status : HTTP_STATUS[ERRORS[code].status];
    response.writeHead(status ?? 500, { 'content-type': 'application/json' });
  }
  response.end(`${refusalJson(refusal)}\n`);
}

/**
 * Answers bytes that Node's parser has refused, and closes the connection. `open` is the response
 * that is under way on this connection.
 */
export function refuseUnreadable(
  socket: Duplex,
  error: NodeJS.ErrnoException,
  open: ServerResponse | undefined,
): void {
  if (socket.writable && open?.headersSent !== true) {
    const [status, message] = UNREADABLE[error.code ?? ''] ?? [400, 'the request is not valid HTTP/1.1'];
    // The caller takes this for the answer to the whole request that came before these bytes.
    const outcome = open?.req.complete === true ? 'unknown' : 'not-applied';
    const body = `${refusalJson(new RefusalError('INVALID_REQUEST', message, { outcome }))}\n`;
    const head = [
      `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
      'connection: close',
      'content-type: application/json',
      `content-length: ${body.length}`,
    ];
    socket.write(`${head.join('\r\n')}\r\n\r\n${body}`);
  }
  socket.destroy();
}
