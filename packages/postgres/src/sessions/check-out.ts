import { type Connection, connectingOf, cut, type Pool } from './pg.ts';
import { ignore, unlessAborted } from './waiting.ts';
import type { Watchdog, Watched } from './watchdog.ts';

/** Who wants a connection. */
export interface Borrower {
  readonly pool: Pool;
  readonly watchdog: Watchdog;
  /** Ends the wait for a connection. */
  readonly signal?: AbortSignal | undefined;
  /** Hears that the database is silent, while the wait for it goes on. */
  readonly onSilence: (error: Error) => void;
}

/** Takes a connection from the pool. Meanwhile, it frees the places of connects that hang. */
export async function checkOut({ pool, watchdog, signal, onSilence }: Borrower): Promise<Connection> {
  signal?.throwIfAborted();
  let connects: Connection[] = [];
  let round = 0;
  const cutAll = (error: Error): void => {
    for (const connection of connects) cut(connection, error);
  };
  const wait: Watched = {
    trace: null,
    isClosing: false,
    progress() {
      const connecting = connectingOf(pool);
      connects = connects.filter((one) => connecting.includes(one));
      if (connects.length === 0) {
        connects = connecting;
        round++;
      }
      // A pool that ends forgets those who wait in its queue.
      if (connects.length === 0 && pool.ending) watchdog.delete(wait);
      return connects.length === 0 ? null : `${round}`;
    },
    onLost: cutAll,
    onUnknown: (error) => (pool.ending ? cutAll(error) : onSilence(error)),
  };
  watchdog.add(wait);
  const connected = pool.connect().finally(() => watchdog.delete(wait));
  if (signal === undefined) return connected;
  return unlessAborted(connected, signal).catch((error) => {
    connected.then((late) => late.release(false), ignore);
    throw error;
  });
}
