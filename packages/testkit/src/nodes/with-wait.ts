import { MessageWalker, WireWriter, writeOrderedProduceRequest } from '@seriatim/protocol';

const walker = new MessageWalker();

/**
 * Lets most requests of producers give way to quiet topics. The client allows that only for bulk,
 * which a simulation does not send.
 */
export function withWait(request: Buffer): Buffer {
  if (request.length % 4 === 0 || !lacksWait(request)) return request;
  const writer = new WireWriter(16);
  writeOrderedProduceRequest(writer, { waitMs: 2_000 });
  return Buffer.concat([request, writer.take()]);
}

function lacksWait(request: Buffer): boolean {
  try {
    const { producerId, waitMs } = walker.orderedProduce(request);
    return producerId !== 0 && waitMs === undefined;
  } catch {
    // The node must see an invalid request as it is.
    return false;
  }
}
