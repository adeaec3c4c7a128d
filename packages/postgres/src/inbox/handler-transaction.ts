import { Postpone } from '@seriatim/client';
import { argumentChecks as checks, reasonOf, untimed } from '@seriatim/client/internal';
import { jsonOf, type Queryable, queryJson, TRANSACTION_ID } from '../database.ts';
import { TRANSACTION_KEY } from '../sessions/activity.ts';
import type { Borrower } from '../sessions/check-out.ts';
import { ATTEMPTS_MAX, isConflict, pauseAfter, withCode } from '../sessions/conflicts.ts';
import type { Pool } from '../sessions/pg.ts';
import { Session } from '../sessions/session.ts';
import { Watchdog } from '../sessions/watchdog.ts';
import { throttledWarning } from '../warnings.ts';

export type { Pool };

/** An isolation level of PostgreSQL. */
export type Isolation = 'read committed' | 'repeatable read' | 'serializable';
export const ISOLATION: checks.Check<Isolation> = checks.choice(
  'read committed',
  'repeatable read',
  'serializable',
);

type Work = (transaction: Queryable, id: string, asked: unknown) => Promise<unknown>;

interface Beginning {
  readonly isolation: Isolation | undefined;
  /** An expression whose value `work` gets. It shares the round trip of BEGIN. */
  readonly question: string;
}

/**
 * Only a `failure` counts against a message. An `outage` hits all messages alike. One message might
 * be the cause of a `conflict`, or of a session that is `lost` during the handler.
 */
type Outcome =
  | { readonly type: 'committed'; readonly result: unknown }
  | { readonly type: 'failure' | 'conflict' | 'lost' | 'outage'; readonly error: unknown };

/** The database takes no transaction, whatever its messages are. */
export class Outage extends Postpone {}

const OUTAGE_PAUSE = '1s';
/** A handler that has failed may leave a statement behind. It has this long to end by itself. */
const LAST_STATEMENT_MILLISECONDS = 100;
/** Frees the locks of a paused or vanished worker, unless the server has a limit of its own. */
const LIMIT_IDLE_TIME = `case when current_setting('idle_in_transaction_session_timeout') = '0'
  then set_config('idle_in_transaction_session_timeout', '60s', true) end`;
const IN_FAILED_TRANSACTION = '25P02';
const NO_SUCH_CURSOR = '34000';
const NO_SUCH_SETTING = '42704';
const READ_ONLY = '25006';
/** `idle_in_transaction_session_timeout` and `transaction_timeout` end a slow handler's session. */
const TOO_SLOW = ['25P03', '25P04'];

const LEAVE_THE_END = 'leave COMMIT and ROLLBACK to the inbox';
/**
 * COMMIT runs the query of an open cursor WITH HOLD, and this one fails. So a handler can't commit
 * the inbox's row with half of its work. The server's error quotes the text.
 */
const GUARD = `declare seriatim_guard cursor with hold for select current_setting('${LEAVE_THE_END}')`;
const identify = (question: string): string =>
  `select json_build_array(${TRANSACTION_ID}, ${TRANSACTION_KEY}, ${question})::text as result, ${LIMIT_IDLE_TIME}`;
const COMMIT = 'close seriatim_guard; commit';

const onSilence = throttledWarning('SERIATIM_INBOX', 'a handler waits for PostgreSQL');

/**
 * Resolves only if the transaction of `work` has committed. After a conflict, it calls `work` again.
 * What is no failure of a message gives a Postpone, whose `cause` goes to `warn`.
 */
export async function inHandlerTransaction(
  pool: Pool,
  signal: AbortSignal,
  warn: (error: unknown) => void,
  work: Work,
  isolation?: Isolation,
  question = 'null',
): Promise<unknown> {
  const borrower = { pool, signal, onSilence, watchdog: Watchdog.of(pool) };
  for (let attempts = 1; ; attempts++) {
    const outcome = await attempt(borrower, { isolation, question }, work);
    if (outcome.type === 'committed') return outcome.result;
    const { type, error } = outcome;
    if (type === 'failure' || signal.aborted) throw error;
    if (type !== 'conflict' || attempts === ATTEMPTS_MAX) {
      warn(error);
      const Wait = type === 'outage' ? Outage : Postpone;
      throw new Wait(OUTAGE_PAUSE, `can't write to PostgreSQL: ${reasonOf(error)}`, { cause: error });
    }
    await untimed(signal, pauseAfter(attempts));
  }
}

async function attempt(
  borrower: Borrower & { readonly signal: AbortSignal },
  beginning: Beginning,
  work: Work,
): Promise<Outcome> {
  const { signal } = borrower;
  let session: Session;
  try {
    session = await untimed(signal, Session.open(borrower));
  } catch (error) {
    return { type: 'outage', error };
  }
  // The next attempt waits for this transaction's locks, even if the handler hangs.
  const close = (): void => void session.close();
  signal.addEventListener('abort', close);
  const transaction = new GuardedTransaction(session, signal);
  try {
    signal.throwIfAborted();
    const [id, asked] = await untimed(signal, begin(session, beginning));
    const result = await work(transaction.queryable, id, asked).finally(() => transaction.end());
    await commit(session);
    return { type: 'committed', result };
  } catch (error) {
    if (session.transaction !== undefined) return await recover(session, error, transaction.conflict, signal);
    close();
    return { type: 'outage', error };
  } finally {
    signal.removeEventListener('abort', close);
    session.release();
  }
}

/** Gives the transaction's id, and the answer to the question. It takes one round trip. */
async function begin(session: Session, { isolation, question }: Beginning): Promise<[string, unknown]> {
  const level = isolation === undefined ? '' : ` isolation level ${isolation}`;
  const answers = await session.query(`begin${level}; ${GUARD}; ${identify(question)}`, []);
  const [id, key, asked] = jsonOf<[string, string, unknown]>((answers as unknown[]).at(-1));
  session.transaction = key;
  return [id, asked];
}

/** What the handler sees of a session. */
class GuardedTransaction {
  /** The conflict that has broken the transaction, even if the handler hides it. */
  conflict: unknown;
  readonly queryable: Queryable;
  #hasEnded = false;

  constructor(session: Session, signal: AbortSignal) {
    const note = (error?: unknown): void => {
      if (Object(error).code !== IN_FAILED_TRANSACTION) this.conflict = isConflict(error) ? error : undefined;
    };
    this.queryable = {
      query: (...given) => {
        // A query behind ROLLBACK or COMMIT would commit by itself, or with another message.
        if (this.#hasEnded || signal.aborted)
          return Promise.reject(
            new Error("the handler's transaction has ended; await each query in the handler"),
          );
        const answer = session.pass(...given);
        if (typeof answer?.then === 'function') answer.then(undefined, note);
        return answer;
      },
    };
  }

  end(): void {
    this.#hasEnded = true;
  }
}

/** COMMIT alone reports no error if it rolls back, or if there is no transaction. CLOSE does. */
async function commit(session: Session): Promise<void> {
  try {
    await session.query(COMMIT, []);
  } catch (error) {
    const { code } = Object(error);
    if (code === NO_SUCH_CURSOR) throw new Error(`the handler has ended its transaction; ${LEAVE_THE_END}`);
    if (code !== IN_FAILED_TRANSACTION) throw error;
    throw new Error(
      'a statement of the handler has failed, so its transaction rolls back; throw that error, or use a savepoint',
    );
  }
}

/** Ends a transaction that has failed, and finds out whose fault that is. */
async function recover(
  session: Session,
  error: unknown,
  conflict: unknown,
  signal: AbortSignal,
): Promise<Outcome> {
  if (signal.aborted) return { type: 'failure', error };
  if (!(await isSound(session, error))) {
    const tooSlow = withCode(session.outage, TOO_SLOW) ?? withCode(error, TOO_SLOW);
    if (tooSlow !== undefined) return { type: 'failure', error: tooSlow };
    return { type: withCode(error, [READ_ONLY]) === undefined ? 'lost' : 'outage', error };
  }
  if (isConflict(error)) return { type: 'conflict', error };
  if (conflict !== undefined) return { type: 'conflict', error: conflict };
  if (!reasonOf(withCode(error, [NO_SUCH_SETTING]) ?? '').includes(LEAVE_THE_END))
    return { type: 'failure', error };
  const text = `the handler has tried to commit, so its transaction rolls back; ${LEAVE_THE_END}`;
  return { type: 'failure', error: new Error(text) };
}

/** Rolls back. Returns false if the connection is lost, or if the whole session is read-only. */
async function isSound(session: Session, error: unknown): Promise<boolean> {
  // ROLLBACK would wait behind a statement that the handler or `query_timeout` has left running.
  if (session.outage === undefined && !(await session.restsWithin(LAST_STATEMENT_MILLISECONDS))) {
    await session.close();
    return session.outage === undefined;
  }
  const isWritable = await rollBack(session, error).catch(() => false);
  // After a fail-over, only a new connection reaches the new primary.
  if (!isWritable) void session.close();
  return isWritable;
}

async function rollBack(session: Session, error: unknown): Promise<boolean> {
  await session.query('rollback', []);
  if (withCode(error, [READ_ONLY]) === undefined) return true;
  return queryJson(session, "select (current_setting('transaction_read_only') = 'off')::text as result");
}
