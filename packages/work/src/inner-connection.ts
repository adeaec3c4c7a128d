import type { Buffer } from 'node:buffer';
import type { BrokerConnection, ClientClock, ConsumeCall, ConsumeListener } from '@seriatim/client/internal';
import { toRefusal } from '@seriatim/protocol';
import type { WorkHost } from './ports.ts';

/**
 * A consumer's connection to the node in which it runs. It serves for every address, because each
 * stream names its node. The consumer's credit limits what a stream holds.
 */
export function innerConnection(host: WorkHost, clock: ClientClock): BrokerConnection {
  return {
    ready: () => true,
    call: (name, request, timeout) =>
      host.answer(name, request, timeout).catch((error: unknown) => Promise.reject(toRefusal(error))),
    consume: (listener) => consume(host, clock, listener),
    close: () => {},
    orderedProduce: unused,
    produce: unused,
    fetch: unused,
    listRoutes: unused,
    listParkedGroups: unused,
  };
}

function unused(): never {
  throw new Error('a consumer does not make this call');
}

/** As on a network, each side hears of the other in a later turn, and in order. */
function consume(host: WorkHost, clock: ClientClock, listener: ConsumeListener): ConsumeCall {
  let isCancelled = false;
  let session: ReturnType<WorkHost['consume']> | undefined;
  const tell = (run: () => void): void => clock.soon(() => isCancelled || run());
  const end = (error: unknown): void => tell(() => listener.ended(error === null ? null : toRefusal(error)));
  const write = (response: Buffer): boolean => {
    tell(() => listener.response(response));
    return true;
  };
  try {
    session = host.consume({ write, end });
  } catch (error) {
    end(error);
  }
  return {
    send: (request) => clock.soon(() => session?.take(request)),
    cancel: () => {
      isCancelled = true;
      clock.soon(() => session?.gone());
    },
  };
}
