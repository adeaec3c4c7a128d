/** One Consume stream on gRPC: bytes to and from a {@link ConsumeSession}. */
import type { ServerDuplexStream } from '@grpc/grpc-js';
import type { RefusalError } from '@seriatim/protocol';
import type { ConsumeWire } from '../api/consume/consume-responses.ts';
import type { ConsumeSession } from '../api/consume/consume-session.ts';
import type { Outlet, UnsentBytes } from './unsent-bytes.ts';

/** What a stream needs. */
export interface ConsumeStreamOptions {
  readonly stream: ServerDuplexStream<Buffer, Buffer>;
  readonly open: (wire: ConsumeWire) => ConsumeSession;
  /** Aborted with the refusal that ends the stream when the node shuts down. */
  readonly signal: AbortSignal;
  readonly unsent: Pick<UnsentBytes, 'open'>;
  /**
   * Called when the client does not read. Its stream must be reset if it does not take the refusal
   * soon.
   */
  readonly onStalled: () => void;
}

/**
 * Resolves when the stream ends normally or the client is gone. Rejects with the reason if it ends
 * early.
 */
export async function serveConsumeStream(options: ConsumeStreamOptions): Promise<void> {
  let stalled: (refusal: RefusalError) => void = () => {};
  const outlet = options.unsent.open((refusal) => {
    options.onStalled();
    stalled(refusal);
  });
  try {
    await new Promise<void>((resolve, reject) => {
      stalled = reject;
      serve(options, outlet, resolve, reject);
    });
    await outlet.empty();
  } finally {
    outlet.close();
  }
}

function serve(
  { stream, open, signal }: ConsumeStreamOptions,
  outlet: Outlet,
  resolve: () => void,
  reject: (reason: unknown) => void,
): void {
  const session = open({
    // Take no requests from a client that does not read, because the answers would pile up.
    write: (bytes) => {
      stream.write(bytes, outlet.add(bytes.length));
      if (!outlet.full) return true;
      stream.pause();
      void outlet.room().then(() => {
        stream.resume();
        session.drained();
      });
      return false;
    },
    end: (refusal) => {
      signal.removeEventListener('abort', stop);
      if (refusal === null) resolve();
      else reject(refusal);
    },
  });
  const stop = (): void => session.shutDown(signal.reason);
  const gone = (): void => {
    outlet.close();
    session.gone();
  };
  stream.on('data', (bytes: Buffer) => session.take(bytes));
  stream.on('end', () => session.halfClosed());
  stream.on('error', gone);
  stream.on('cancelled', gone);
  if (signal.aborted) stop();
  else signal.addEventListener('abort', stop);
}
