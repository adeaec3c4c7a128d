import type { EventEmitter } from 'node:events';
import { Postpone } from '@seriatim/client';
import { reasonOf } from '@seriatim/client/internal';
import { type Queryable, queryJson, TRANSACTION_ID, transactionIdOf } from '../database.ts';

/** What the inbox uses of a pool of `pg`. */
export interface Pool {
  connect(): Promise<Queryable & EventEmitter & { release(destroy: boolean): void }>;
}

const OUTAGE_PAUSE = '1s';
/** Frees the locks of a paused or vanished worker, unless the server has a limit of its own. */
const LIMIT_IDLE_TIME = `case when current_setting('idle_in_transaction_session_timeout') = '0'
  then set_config('idle_in_transaction_session_timeout', '60s', true) end`;
const IN_FAILED_TRANSACTION = '25P02';
const IDLE_TOO_LONG = '25P03';

/** Resolves only if the transaction of `work` has committed. An outage gives a Postpone. */
export async function inHandlerTransaction(
  pool: Pool,
  signal: AbortSignal,
  onOutage: (error: unknown) => void,
  work: (transaction: Queryable, id: string) => Promise<void>,
): Promise<void> {
  const outage = (cause: unknown): Postpone => {
    onOutage(cause);
    return new Postpone(OUTAGE_PAUSE, `no connection to PostgreSQL: ${reasonOf(cause)}`, {
      cause,
      keepFailures: true,
    });
  };
  const connection = await pool.connect().catch((error) => Promise.reject(outage(error)));
  let state: 'open' | 'ending' | 'released' = 'open';
  let connectionError: unknown;
  const onError = (error: unknown): void => {
    connectionError ??= error;
  };
  const release = (destroys: boolean): void => {
    if (state !== 'released') connection.release(destroys);
    state = 'released';
  };
  // The next attempt waits for this transaction's locks, even if the handler hangs.
  const destroy = (): void => release(true);
  connection.on('error', onError);
  signal.addEventListener('abort', destroy);
  try {
    signal.throwIfAborted();
    await connection.query('begin', []);
    const id = await queryJson<string>(
      connection,
      `select to_json(${TRANSACTION_ID})::text as result, ${LIMIT_IDLE_TIME}`,
    );
    await work(
      guarded(connection, () => state === 'open'),
      id,
    ).finally(() => {
      if (state === 'open') state = 'ending';
    });
    await commit(connection, id);
  } catch (error) {
    const isConnected = await connection.query('rollback', []).then(
      () => true,
      () => false,
    );
    if (!isConnected) destroy();
    if (isConnected || signal.aborted) throw error;
    throw Object(connectionError).code === IDLE_TOO_LONG ? connectionError : outage(error);
  } finally {
    signal.removeEventListener('abort', destroy);
    release(false);
    connection.off('error', onError);
  }
}

/** A query behind ROLLBACK or COMMIT would commit by itself, or with another message. */
function guarded(connection: Queryable, isOpen: () => boolean): Queryable {
  return {
    query: (...given) =>
      isOpen()
        ? connection.query(...given)
        : Promise.reject(new Error("the handler's transaction has ended; await each query in the handler")),
  };
}

/** COMMIT reports no error if it rolls back, or if there is no transaction. */
async function commit(connection: Queryable, id: string): Promise<void> {
  const swallowed =
    'a statement of the handler has failed, so its transaction rolls back; throw that error, or use a savepoint';
  const current = await transactionIdOf(connection).catch((error) =>
    Promise.reject(Object(error).code === IN_FAILED_TRANSACTION ? new Error(swallowed) : error),
  );
  if (current !== id)
    throw new Error('the handler has ended its transaction; leave COMMIT and ROLLBACK to the inbox');
  await connection.query('commit', []);
}
