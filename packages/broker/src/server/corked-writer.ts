import type { Writable } from 'node:stream';
import type { ServerDuplexStream, ServerInterceptingCallInterface } from '@grpc/grpc-js';
import type { Clock } from '@seriatim/multiraft';

/** Sends a response. It calls `sent` when the bytes have left; perhaps never, if the call ends. */
export type WriteResponse = (bytes: Buffer, sent: () => void) => void;

/**
 * Sends the responses of one turn of the event loop in one write. Use it in place of `call.write`,
 * which passes a response to HTTP/2 only when the one before has left. `stream` is the call's
 * HTTP/2 stream. The status still follows the responses: it ends that stream, which uncorks it.
 */
export function corkedWriter(
  call: ServerDuplexStream<Buffer, Buffer>,
  stream: Writable,
  clock: Pick<Clock, 'soon'>,
): WriteResponse {
  // A private field of grpc-js 1.14: the layer below the queue of `call.write`.
  const below: ServerInterceptingCallInterface = Reflect.get(call, 'call');
  const uncork = (): void => stream.uncork();
  return (bytes, sent) => {
    // A write after the end would destroy the stream, and the client would get no status.
    if (stream.writableEnded) return;
    if (stream.writableCorked === 0) {
      stream.cork();
      clock.soon(uncork);
    }
    below.sendMessage(bytes, sent);
  };
}
