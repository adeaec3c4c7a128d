import type { EventEmitter } from 'node:events';
import { Postpone } from '@seriatim/client';
import { argumentChecks as checks, reasonOf } from '@seriatim/client/internal';
import { type Queryable, queryJson, TRANSACTION_ID } from '../database.ts';

/** What the inbox uses of a pool of `pg`. */
export interface Pool {
  connect(): Promise<Queryable & EventEmitter & { release(destroy: boolean): void }>;
}

export type Isolation = 'read committed' | 'repeatable read' | 'serializable';
export const ISOLATION: checks.Check<Isolation> = checks.choice(
  'read committed',
  'repeatable read',
  'serializable',
);

const OUTAGE_PAUSE = '1s';
/** Frees the locks of a paused or vanished worker, unless the server has a limit of its own. */
const LIMIT_IDLE_TIME = `case when current_setting('idle_in_transaction_session_timeout') = '0'
  then set_config('idle_in_transaction_session_timeout', '60s', true) end`;
const IN_FAILED_TRANSACTION = '25P02';
const NO_SUCH_CURSOR = '34000';
const NO_SUCH_SETTING = '42704';
const READ_ONLY = '25006';
/** `idle_in_transaction_session_timeout` and `transaction_timeout` end a slow handler's session. */
const TOO_SLOW: readonly unknown[] = ['25P03', '25P04'];

const LEAVE_THE_END = 'leave COMMIT and ROLLBACK to the inbox';
/**
 * COMMIT runs the query of an open cursor WITH HOLD, and this one fails. So a handler can't commit
 * the inbox's row with half of its work. The server's error quotes the text.
 */
const GUARD = `declare seriatim_guard cursor with hold for select current_setting('${LEAVE_THE_END}')`;
const COMMIT = 'close seriatim_guard; commit';

/** Resolves only if the transaction of `work` has committed. An outage gives a Postpone. */
export async function inHandlerTransaction(
  pool: Pool,
  signal: AbortSignal,
  onOutage: (error: unknown) => void,
  work: (transaction: Queryable, id: string) => Promise<unknown>,
  isolation?: Isolation,
): Promise<unknown> {
  const outage = (cause: unknown): Postpone => {
    onOutage(cause);
    return new Postpone(OUTAGE_PAUSE, `can't write to PostgreSQL: ${reasonOf(cause)}`, { cause });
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
    await connection.query(`begin${isolation ? ` isolation level ${isolation}` : ''}; ${GUARD}`, []);
    const id = await queryJson<string>(
      connection,
      `select to_json(${TRANSACTION_ID})::text as result, ${LIMIT_IDLE_TIME}`,
    );
    const result = await work(
      guarded(connection, () => state === 'open'),
      id,
    ).finally(() => {
      if (state === 'open') state = 'ending';
    });
    await commit(connection);
    return result;
  } catch (error) {
    const isUsable = await rollBack(connection, error).catch(() => false);
    // After a fail-over, only a new connection reaches the new primary.
    if (!isUsable) destroy();
    if (Object(error).code === NO_SUCH_SETTING && reasonOf(error).includes(LEAVE_THE_END))
      throw new Error(`the handler has tried to commit, so its transaction rolls back; ${LEAVE_THE_END}`);
    if (isUsable || signal.aborted) throw error;
    const errors: unknown[] = [connectionError, error, Object(error).cause];
    throw errors.find((one) => TOO_SLOW.includes(Object(one).code)) ?? outage(error);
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

/** COMMIT alone reports no error if it rolls back, or if there is no transaction. CLOSE does. */
async function commit(connection: Queryable): Promise<void> {
  try {
    await connection.query(COMMIT, []);
  } catch (error) {
    const { code } = Object(error);
    if (code === NO_SUCH_CURSOR) throw new Error(`the handler has ended its transaction; ${LEAVE_THE_END}`);
    if (code !== IN_FAILED_TRANSACTION) throw error;
    throw new Error(
      'a statement of the handler has failed, so its transaction rolls back; throw that error, or use a savepoint',
    );
  }
}

/** Returns false if the whole session is read-only, which is not the handler's fault. */
async function rollBack(connection: Queryable, error: unknown): Promise<boolean> {
  await connection.query('rollback', []);
  if (Object(error).code !== READ_ONLY) return true;
  return queryJson(connection, "select (current_setting('transaction_read_only') = 'off')::text as result");
}
