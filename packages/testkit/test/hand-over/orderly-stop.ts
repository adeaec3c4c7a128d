import { stopServing } from '@seriatim/broker/internal';
import { RefusalError } from '@seriatim/protocol';
import type { ServingNode } from '../../src/nodes/simulated-cluster.ts';

/**
 * Follows the Consume streams of a node from now on, as its gRPC server would. The returned
 * function does what SIGTERM does before the process ends.
 */
export function prepareStop(node: ServingNode): () => Promise<void> {
  const { api, process } = node;
  const streams = new Set<ReturnType<typeof api.consume>>();
  const consume = api.consume.bind(api);
  api.consume = (caller, wire) => {
    const end = (refusal: unknown): void => {
      streams.delete(stream);
      wire.end(refusal);
    };
    const stream = consume(caller, { ...wire, end });
    streams.add(stream);
    return {
      ...stream,
      gone: () => {
        streams.delete(stream);
        stream.gone();
      },
    };
  };
  return () =>
    stopServing(node, process.clock, async (milliseconds) => {
      const end = process.clock.now() + milliseconds;
      for (const stream of streams) stream.shutDown(new RefusalError('SHUTTING_DOWN', 'the node stops'));
      while (streams.size > 0 && process.clock.now() < end) await process.sleep(10);
      // The last responses are on their way.
      await process.sleep(10);
    });
}
