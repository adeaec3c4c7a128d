import type { OldRoute } from '../../../contracts/cluster.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { Scope } from '../../../runtime/tasks/scope.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';

/** Most old routes that wait to be removed. More are dropped: the next round finds them again. */
const ROUTES_WAITING_MAX = 100_000;
/** Pause before the next attempt to remove routes, milliseconds. */
const RETRY_MILLISECONDS = 500;

interface RouteRemoverOptions extends Pick<LeaderContext, 'removeRoutes' | 'state'> {
  /** That of the replica. */
  readonly lifetime: Scope;
}

/**
 * Asks the meta shard to remove the routes of groups that have ended or sleep. That needs no
 * leadership, so it goes on after a step-down.
 */
export class RouteRemover {
  readonly #options: RouteRemoverOptions;
  readonly #waiting: OldRoute[] = [];
  readonly #round: Round;

  constructor(options: RouteRemoverOptions) {
    this.#options = options;
    this.#round = new Round(options.lifetime, () => this.#run());
  }

  get isIdle(): boolean {
    return this.#waiting.length === 0;
  }

  /** Resolves when no route waits any more. */
  remove(routes: readonly OldRoute[]): Promise<void> {
    this.#waiting.push(...routes.slice(0, ROUTES_WAITING_MAX - this.#waiting.length));
    this.#round.request();
    return this.#round.finished;
  }

  async #run(): Promise<void> {
    const { lifetime } = this.#options;
    while (this.#waiting.length > 0)
      if (!(await succeeds(lifetime.wait(this.#removeFirst())))) await lifetime.pause(RETRY_MILLISECONDS);
  }

  async #removeFirst(): Promise<void> {
    const { removeRoutes, state } = this.#options;
    const routes = this.#waiting.slice(0, SIZES.removedRoutes);
    await removeRoutes(routes, state.sleep.hasBegun ? state.appliedIndex : 0);
    this.#waiting.splice(0, routes.length);
  }
}
