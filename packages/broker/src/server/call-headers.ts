/** What the client port does with the HTTP/2 headers of a call, without grpc-js. */
import type { OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { METHODS, toServiceError } from '@seriatim/protocol';

interface Method {
  readonly name: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

const BY_PATH: ReadonlyMap<string | undefined, Method> = new Map(
  Object.entries(METHODS).map(([name, method]) => [method.path, { name, ...method }]),
);

/** Health, reflection and unknown paths share a name. So clients can't invent labels of metrics. */
export const OTHER_METHOD = 'other';
const OTHER: Method = { name: OTHER_METHOD, requestStream: false, responseStream: false };

/** The method that a call's path names. */
export const methodAt = (path: string | undefined): Method => BY_PATH.get(path) ?? OTHER;

/** Answers a call with an error. Node then discards its request. */
export function refuseCall(stream: ServerHttp2Stream, error: unknown): void {
  if (!stream.destroyed && !stream.closed) stream.respond(refusalHeaders(error), { endStream: true });
}

/** The whole answer to a call that fails. */
export function refusalHeaders(error: unknown): OutgoingHttpHeaders {
  const { code, details, metadata } = toServiceError(error);
  return {
    ':status': 200,
    'content-type': 'application/grpc+proto',
    'grpc-status': code,
    'grpc-message': encodeURI(details),
    ...metadata.toHttp2Headers(),
  };
}
