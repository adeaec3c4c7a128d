import type { SeriatimError } from '@seriatim/client';
import { argumentChecks as checks } from '@seriatim/client/internal';
import type { Queryable } from '../database.ts';

export interface RelayConnection extends Queryable {
  /** The application might begin a transaction on it at any time. A pool rules that out. */
  readonly mayBeShared: boolean;
}

/** Runs one statement at a time. After a failure, all further ones fail. */
export function relayConnection(database: RelayConnection): RelayConnection {
  let last: Promise<unknown> = Promise.resolve();
  return {
    mayBeShared: database.mayBeShared,
    query(text, values) {
      last = last.then(() => database.query(text, values));
      return last;
    },
  };
}

/** The application shares the relay's connection, and might still roll back what the relay sees. */
export const insideTransaction = (): SeriatimError =>
  checks.invalidArgument('database', 'it is inside a transaction; pass a pool to outbox()');
