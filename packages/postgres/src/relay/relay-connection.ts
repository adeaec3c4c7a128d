import { SeriatimError } from '@seriatim/client';
import { argumentChecks as checks } from '@seriatim/client/internal';
import { isPool, type Queryable } from '../database.ts';

/** A connection to a host that has vanished might never fail by itself. */
const STATEMENT_MILLISECONDS_MAX = 30_000;

export interface RelayConnection extends Queryable {
  /** The application might begin a transaction on it at any time. A pool rules that out. */
  readonly mayBeShared: boolean;
}

/** Runs one statement at a time, each with a time limit. After a failure, all further ones fail. */
export function relayConnection(database: Queryable): RelayConnection {
  let last: Promise<unknown> = Promise.resolve();
  return {
    mayBeShared: !isPool(database),
    query(text, values) {
      last = last.then(() => inTime(database.query(text, values)));
      return last;
    },
  };
}

/** The application shares the relay's connection, and might still roll back what the relay sees. */
export const insideTransaction = (): SeriatimError =>
  checks.invalidArgument('database', 'it is inside a transaction; pass a pool to outbox()');

function inTime(answer: PromiseLike<unknown>): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const problem = `the database has not answered for ${STATEMENT_MILLISECONDS_MAX} ms`;
    const timer = setTimeout(
      () => reject(new SeriatimError('DEADLINE', problem, { outcome: 'unknown' })),
      STATEMENT_MILLISECONDS_MAX,
    );
    Promise.resolve(answer)
      .finally(() => clearTimeout(timer))
      .then(resolve, reject);
  });
}
