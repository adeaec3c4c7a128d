import type { RepeatedDeaths } from '../../../contracts/repair.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { Lease } from './lease.ts';

/** Consumers keep dying if this many deaths lie within {@link WINDOW_MILLISECONDS}. */
const DEATHS_MIN = 3;
const WINDOW_MILLISECONDS: number = 60 * 60_000;
/** That is reported for this long, as in cluster/prometheus/alerts.yml. */
const REPORT_MILLISECONDS: number = 30 * 60_000;
const DEATHS_MAX = 8;
/** A death with more groups says little about any of them, and keeps no names. */
const GROUPS_MAX = 4_096;

interface Death {
  /** Monotonic milliseconds. */
  readonly at: number;
  /** Names, because the key of a group can pass to another one. Null: too many. */
  groups: string[] | null;
}

/**
 * Remembers the last deaths of a partition's consumers, and the groups that they held. A consumer
 * that hangs counts too. Consumers that are lost together, as with their machine, are one death.
 */
export class DeathRecord {
  /** The deaths that have shown that consumers keep dying, since this dispatcher began. */
  repeated = 0;
  readonly #options: Pick<DispatchContext, 'clock' | 'state'>;
  readonly #deaths: Death[] = [];
  #repeatedAt = Number.NEGATIVE_INFINITY;

  constructor(options: Pick<DispatchContext, 'clock' | 'state'>) {
    this.#options = options;
  }

  /** Call it for each lease whose holder died or hung with a message. */
  add(lease: Lease): void {
    const { stalledAt } = lease.holder;
    // No handler has begun this message. A frozen consumer gets messages while it has credit.
    if (lease.awaitsTrial || (stalledAt !== null && lease.progressAt >= stalledAt)) return;
    const last = this.#deaths.at(-1);
    // Only work that began after the last death shows a new one.
    const death = last === undefined || lease.progressAt >= last.at ? this.#addDeath() : last;
    if (death.groups?.length === GROUPS_MAX) death.groups = null;
    death.groups?.push(this.#options.state.nameOf(lease.group.key));
  }

  /** Undefined unless consumers keep dying. */
  report(): RepeatedDeaths | undefined {
    if (this.#options.clock.now() - this.#repeatedAt >= REPORT_MILLISECONDS) return undefined;
    const deaths = this.#deaths.filter(({ at }) => this.#repeatedAt - at < WINDOW_MILLISECONDS);
    const counts = new Map<string, number>();
    let most = { group: '', held: 0, groups: 0 };
    for (const group of deaths.flatMap(({ groups }) => groups ?? [])) {
      const held = (counts.get(group) ?? 0) + 1;
      counts.set(group, held);
      if (held > most.held) most = { group, held, groups: 1 };
      else if (held === most.held) most.groups++;
    }
    return { count: deaths.length, ...most };
  }

  #addDeath(): Death {
    const death: Death = { at: this.#options.clock.now(), groups: [] };
    if (this.#deaths.push(death) > DEATHS_MAX) this.#deaths.shift();
    const first = this.#deaths.at(-DEATHS_MIN);
    if (first !== undefined && death.at - first.at < WINDOW_MILLISECONDS) {
      this.repeated++;
      this.#repeatedAt = death.at;
    }
    return death;
  }
}
