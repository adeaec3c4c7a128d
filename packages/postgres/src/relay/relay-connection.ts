import { SeriatimError } from '@seriatim/client';
import type { Queryable } from '../database.ts';

/** A connection to a host that has vanished might never fail by itself. */
const STATEMENT_MILLISECONDS_MAX = 30_000;

/** Runs one statement at a time, each with a time limit. After a failure, all further ones fail. */
export function relayConnection(database: Queryable): Queryable {
  let last: Promise<unknown> = Promise.resolve();
  return {
    query(text, values) {
      last = last.then(() => inTime(database.query(text, values)));
      return last;
    },
  };
}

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
