import type { OldRoute } from '../../../contracts/cluster.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { Lifetime } from '../term/lifetime.ts';

/** Most old routes that wait to be removed. More are dropped: the next round finds them again. */
const ROUTES_WAITING_MAX = 100_000;
/** Pause before the next attempt to remove routes, milliseconds. */
const RETRY_MILLISECONDS = 500;

interface RouteRemoverOptions extends Pick<LeaderContext, 'removeRoutes' | 'state'> {
  /** That of the replica. */
  readonly lifetime: Lifetime;
}

/**
 * Asks the meta shard to remove the routes of groups that have ended or sleep. That needs no
 * leadership, so it goes on after a step-down.
 */
export class RouteRemover {
  readonly #options: RouteRemoverOptions;
  readonly #waiting: OldRoute[] = [];
  #removing: Promise<void> = Promise.resolve();

  constructor(options: RouteRemoverOptions) {
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#waiting.length === 0;
  }

  /** Resolves when no route waits any more. */
  remove(routes: readonly OldRoute[]): Promise<void> {
    const { isIdle } = this;
    this.#waiting.push(...routes.slice(0, ROUTES_WAITING_MAX - this.#waiting.length));
    if (isIdle) this.#removing = this.#run();
    return this.#removing;
  }

  async #run(): Promise<void> {
    const { lifetime } = this.#options;
    while (this.#waiting.length > 0 && !lifetime.ended)
      await lifetime.retry(RETRY_MILLISECONDS, () => this.#removeFirst());
  }

  async #removeFirst(): Promise<void> {
    const { removeRoutes, state } = this.#options;
    const routes = this.#waiting.slice(0, SIZES.removedRoutes);
    await removeRoutes(routes, state.sleep.hasBegun ? state.appliedIndex : 0);
    this.#waiting.splice(0, routes.length);
  }
}
