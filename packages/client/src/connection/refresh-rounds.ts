import type { ClientClock } from '../contracts/ports.ts';
import { RecentMap } from '../runtime/recent-map.ts';

/** Minimum time between two rounds, unless the second one is urgent. */
const PAUSE_MILLISECONDS = 100;
const ALL_TOPICS = null;
/** No topic has this name, so a refresh for it asks only for the nodes. */
export const NO_TOPIC = '';

interface Round {
  readonly topics: Set<string | typeof ALL_TOPICS>;
  done: Promise<void>;
}

/** What the rounds need of their client. */
export interface RefreshPorts {
  readonly clock: ClientClock;
  sleep(milliseconds: number): Promise<void>;
  /** Asks a node for the leaders of these topics; null: of all topics. */
  describe(topics: readonly string[] | null): Promise<void>;
}

/** Gathers the topics whose leaders a client wants to know, and asks one question at a time. */
export class RefreshRounds {
  readonly #ports: RefreshPorts;
  readonly #askedBefore = new RecentMap<true>();
  #sent: Round | null = null;
  #sentAt = Number.NEGATIVE_INFINITY;
  /** The round that still takes topics. */
  #waiting: Round | null = null;

  constructor(ports: RefreshPorts) {
    this.#ports = ports;
  }

  /** Resolves after a round that has asked for the topic. Without a topic, it asks for all. */
  join(topic: string | typeof ALL_TOPICS = ALL_TOPICS): Promise<void> {
    if (this.#sent?.topics.has(topic) || this.#sent?.topics.has(ALL_TOPICS)) return this.#sent.done;
    if (this.#waiting !== null) {
      this.#waiting.topics.add(topic);
      return this.#waiting.done;
    }
    const round = { topics: new Set([topic]), done: Promise.resolve() };
    this.#waiting = round;
    round.done = this.#run(round);
    return round.done;
  }

  async #run(round: Round): Promise<void> {
    const { clock } = this.#ports;
    const { topics } = round;
    if (this.#sent !== null) await this.#sent.done;
    const pause = this.#sentAt + PAUSE_MILLISECONDS - clock.now();
    if (pause > 0 && !this.#isUrgent(round)) await this.#ports.sleep(pause);
    const names = [...topics].filter((topic) => topic !== ALL_TOPICS);
    for (const name of names) this.#askedBefore.set(name, true);
    this.#waiting = null;
    this.#sent = round;
    this.#sentAt = clock.now();
    try {
      await this.#ports.describe(topics.has(ALL_TOPICS) ? null : names);
    } finally {
      this.#sent = null;
    }
  }

  /** A new topic does not wait, unless the round asks for all topics, which is much more work. */
  #isUrgent({ topics }: Round): boolean {
    return (
      !topics.has(ALL_TOPICS) &&
      [...topics].some((topic) => topic !== ALL_TOPICS && !this.#askedBefore.has(topic))
    );
  }
}
