/** Readers that follow one group each, and must miss and repeat nothing. */
import type { StartOptions, StoredMessage } from '@seriatim/client';
import type { Action } from './actions.ts';
import { unlessRefused } from './clients.ts';
import { isRemoved, nameOf, ORDERS, type Stored } from './ledger.ts';
import type { Scene } from './scene.ts';

const FOLLOWERS_MAX = 4;
const RETRY_MILLISECONDS = 200;

const followersOf = new WeakMap<Scene, Follower[]>();

export const FOLLOW_ACTIONS: Readonly<Record<string, Action>> = {
  follow: (scene, group) => {
    const followers = followersOf.get(scene) ?? [];
    if (followers.length === FOLLOWERS_MAX) return false;
    followersOf.set(scene, [...followers, new Follower(scene, group)]);
    return true;
  },
};

/** Waits until each follower has its group's last message, and ends them all. */
export async function endFollowers(scene: Scene): Promise<void> {
  for (const follower of followersOf.get(scene) ?? []) {
    await scene.until('follower', () => follower.missing());
    follower.stop();
  }
}

/** It begins with the first or the newest messages. Each later read begins `after` the last one. */
class Follower {
  readonly #scene: Scene;
  readonly #group: string;
  readonly #stopping = new AbortController();
  /** Undefined: it begins with the first stored message. */
  readonly #last: number | undefined;
  /** The place in the ledger before which no message may come. */
  readonly #first: number;
  #previous: { readonly message: StoredMessage; readonly stored: Stored } | undefined;
  /** What the present read has reported as removed since the previous message. */
  #removed = 0;

  constructor(scene: Scene, group: string) {
    const known = scene.ledger.of(group).filter(({ storedAt }) => storedAt < scene.knowledge.horizon);
    this.#scene = scene;
    this.#group = group;
    this.#last = scene.random.chance(0.7) ? scene.random.pick([1, 3]) : undefined;
    this.#first = known.length - (this.#last ?? known.length);
    this.#run().catch((error: Error) => scene.world.faults.push(`follower: ${error.stack}`));
  }

  /** Names the group's last message, if that is stored and has not come yet. */
  missing(): string | undefined {
    const last = this.#scene.ledger.of(this.#group).at(-1);
    if (last === undefined || isRemoved(last) || last === this.#previous?.stored) return undefined;
    return `${nameOf(last)} does not come`;
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #run(): Promise<void> {
    while (!this.#stopping.signal.aborted) {
      await this.#read().catch(
        (error) => unlessRefused(error) ?? this.#scene.world.note(`follower: ${error}`),
      );
      await this.#scene.sleep(this.#scene.random.exponential(RETRY_MILLISECONDS));
    }
  }

  /** Ends at random, like a page that is loaded again. */
  async #read(): Promise<void> {
    const { clients, random } = this.#scene;
    const start: StartOptions = this.#previous ? { after: this.#previous.message } : { last: this.#last };
    const onRemoved = (count: number): void => {
      this.#removed += count;
    };
    // A group can end and begin again. The ledger checks what follows a reset.
    const onReset = (): void => {};
    const options = { topic: ORDERS, group: this.#group, signal: this.#stopping.signal, onRemoved, onReset };
    this.#removed = 0;
    for await (const message of clients.cluster.reader().read({ ...options, ...start })) {
      this.#check(message);
      if (random.chance(0.15)) break;
    }
  }

  #check(message: StoredMessage): void {
    const scene = this.#scene;
    const { partition, offset, sequence, value } = message;
    const stored = scene.ledger.at(ORDERS, partition, offset);
    if (stored?.group !== this.#group || stored.sequence !== sequence || stored.value !== `${value}`)
      throw new Error(`${this.#group} #${sequence} is read, but not stored`);
    const fail = (what: string): void => void scene.world.faults.push(`follower: ${nameOf(stored)} ${what}`);
    const messages = scene.ledger.of(this.#group);
    const [place, previous] = [messages.indexOf(stored), this.#previous?.stored];
    const next = previous
      ? messages.indexOf(previous) + 1
      : messages.length - (this.#last ?? messages.length);
    const skipped = messages.slice(Math.max(0, next), place);
    const missed = skipped.find((one) => !isRemoved(one));
    scene.world.note(`followed ${nameOf(stored)}`);
    if (place < (previous ? next : this.#first)) fail('comes again, or from before the start');
    if (missed !== undefined) fail(`comes without ${nameOf(missed)}`);
    // Nobody can count the messages from before a group's end.
    const countable = Math.min(skipped.length, sequence - 1);
    if (previous && (this.#removed < countable || this.#removed > skipped.length))
      fail(`follows ${countable} to ${skipped.length} removed messages, but ${this.#removed} were reported`);
    scene.count('followed');
    scene.count('followedAfterSleep', Number(previous?.sleptAfter === true));
    scene.count('followedAfterMove', Number(previous !== undefined && previous.partition !== partition));
    scene.count('followedAfterRemoval', Number(this.#removed > 0));
    scene.count('followedAfterEnd', Number(previous !== undefined && skipped.length >= sequence - 1));
    this.#previous = { message, stored };
    this.#removed = 0;
  }
}
