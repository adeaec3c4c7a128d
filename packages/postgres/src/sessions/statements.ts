/** Runs the statements of a relay or a pruner. Each is a transaction of its own. */
import { SeriatimError } from '@seriatim/client';
import type { Queryable } from '../database.ts';
import { newTag, readActivities } from './activity.ts';
import { isConflict, repeatingConflicts } from './conflicts.ts';
import { isPlainPool } from './pg.ts';
import { Session } from './session.ts';
import { ignore, settlesWithin, unlessAborted } from './waiting.ts';
import { QUESTION_MILLISECONDS, Watchdog } from './watchdog.ts';

/** An adapter might queue a statement where the server can't see it, so this is long. */
const ADAPTER_SILENT_MILLISECONDS = 30_000;

/** Its statements outlast conflicts, and fail if their connection is lost. */
export interface Statements {
  /** `signal` ends the wait. With a pool of `pg`, it also ends the statement on the server. */
  query(text: string, values: string[], signal?: AbortSignal): Promise<unknown>;
}

export function statementsOf(database: Queryable, onSilence: (error: Error) => void): Statements {
  if (!isPlainPool(database)) return throughAdapter(database);
  const watchdog = Watchdog.of(database);
  return inSessions((signal) => Session.open({ pool: database, watchdog, signal, onSilence }));
}

export function inSessions(open: (signal?: AbortSignal) => Promise<Session>): Statements {
  const once: Statements['query'] = async (text, values, signal) => {
    const session = await open(signal);
    try {
      return await abortable(session.query(text, values), signal);
    } catch (error) {
      // It might still run. And after a fail-over, only a new connection reaches the new primary.
      if (!isConflict(error)) void session.close();
      throw error;
    } finally {
      session.release();
    }
  };
  return { query: (...given) => repeatingConflicts(() => once(...given)) };
}

/** An adapter has no second connection to offer, so the question goes through the adapter too. */
function throughAdapter(adapter: Queryable): Statements {
  const tag = newTag();
  const once: Statements['query'] = async (text, values, signal) => {
    signal?.throwIfAborted();
    const answer = abortable(Promise.resolve(adapter.query(tag + text, values)), signal);
    while (!(await settlesWithin(answer, ADAPTER_SILENT_MILLISECONDS))) {
      const question = readActivities(adapter, [{ tag }]).then(([activity]) => activity, ignore);
      const first = Promise.race([answer.then(ignore, ignore).then(() => 'answered'), question]);
      const outcome = (await settlesWithin(first, QUESTION_MILLISECONDS)) ? await first : undefined;
      if (outcome === 'answered' || outcome === 'running' || outcome === 'replicating') continue;
      const problem = `the database has not answered for ${ADAPTER_SILENT_MILLISECONDS} ms`;
      throw new SeriatimError('DEADLINE', problem, { outcome: 'unknown' });
    }
    return answer;
  };
  return { query: (...given) => repeatingConflicts(() => once(...given)) };
}

const abortable = (answer: Promise<unknown>, signal: AbortSignal | undefined): Promise<unknown> =>
  signal === undefined ? answer : unlessAborted(answer, signal);
