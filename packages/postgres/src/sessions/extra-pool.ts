import { argumentChecks as checks } from '@seriatim/client/internal';
import { surviveRestarts } from '../database.ts';
import { type Connection, cut, type Pool, poolClassOf } from './pg.ts';
import { settlesWithin } from './waiting.ts';

const HOOKS = ['connect', 'acquire', 'release', 'remove'];
/** A host that has vanished never confirms the end of a session. */
const GOODBYE_MILLISECONDS = 1_000;

/** A pool of one connection beside the application's pool, with all of its settings and hooks. */
export class ExtraPool {
  readonly pool: Pool;
  readonly #open = new Map<Connection, Promise<void>>();

  constructor(original: Pool) {
    const PoolClass = poolClassOf(original);
    if (PoolClass === undefined) throw checks.invalidArgument('database', 'it is no pool of pg');
    const open = this.#open;
    // A copy of the options would lack the password, which is not enumerable, and later changes.
    function Client(): Connection {
      const connection = new original.Client(original.options);
      const ended = new Promise<void>((resolve) => connection.once('end', resolve));
      open.set(connection, ended);
      void ended.then(() => open.delete(connection));
      return connection;
    }
    this.pool = new PoolClass({ ...original.options, Client, max: 1, min: 0 });
    for (const name of HOOKS) this.pool.on(name, (...given) => original.emit(name, ...given));
    surviveRestarts(this.pool);
  }

  /** Waits briefly until the server has ended the session, and leaves no socket behind. */
  async end(): Promise<void> {
    if (!this.pool.ending) void this.pool.end();
    await settlesWithin(Promise.all(this.#open.values()), GOODBYE_MILLISECONDS);
    this.cut();
  }

  cut(reason?: Error): void {
    for (const connection of this.#open.keys()) cut(connection, reason);
  }
}
