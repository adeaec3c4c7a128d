import { encodeSessions } from '../state/subscription-command.ts';
import type { DispatchContext } from './dispatch-context.ts';

/** Milliseconds before a command that Raft refused is proposed again. */
const RETRY_MILLISECONDS = 1;

const NOT_LEADER = { type: 'refused', reason: 'notLeader' } as const;

/** What the register works with. */
export type SessionRegisterOptions = Pick<
  DispatchContext,
  'applied' | 'clock' | 'shard' | 'state' | 'tokenEpoch'
>;

interface Telling {
  readonly data: Uint8Array;
  readonly told: (applied: boolean) => void;
}

/**
 * The replicated list of attached sessions. After a leader change these sessions may resume their
 * leases. A session is added before it gets messages. It is removed when its settlements are
 * durable, or its time to resume is over.
 */
export class SessionRegister {
  readonly #options: SessionRegisterOptions;
  /** Sessions whose removal is not applied yet. A session is here once for each removal. */
  readonly #going: string[] = [];
  readonly #queue: Telling[] = [];
  /**
   * The token epoch that must be in the log before a consumer sees it, or 0. Replicas may differ in
   * their count of resets, because images of the release with feature level 2 lack it. The log then
   * lifts all to this epoch, so that the next leader's is higher.
   */
  #untoldEpoch: number;
  #pausing = false;
  #ended = false;

  constructor(options: SessionRegisterOptions) {
    this.#options = options;
    this.#untoldEpoch = options.state.subscriptions.hasCountedResets ? options.tokenEpoch : 0;
  }

  /** True if the replicated state has the session and the token epoch, and no removal runs. */
  isKnown(session: string): boolean {
    if (this.#untoldEpoch > 0) return false;
    return this.#options.applied.sessions.has(session) && !this.#going.includes(session);
  }

  /**
   * Adds a session. Resolves with true when this is applied, or with false if leadership is lost
   * before.
   */
  came(session: string): Promise<boolean> {
    return this.#tell([session], []);
  }

  /**
   * Removes a session. Resolves with true when this is applied, or with false if leadership is lost
   * before.
   */
  async gone(session: string): Promise<boolean> {
    this.#going.push(session);
    const applied = await this.#tell([], [session]);
    this.#going.splice(this.#going.indexOf(session), 1);
    return applied;
  }

  /** Nothing is proposed any more. */
  end(): void {
    this.#ended = true;
  }

  #tell(attached: readonly string[], gone: readonly string[]): Promise<boolean> {
    const { id, generation } = this.#options.applied;
    const data = encodeSessions({
      subscription: id,
      generation,
      attached,
      gone,
      tokenEpoch: this.#untoldEpoch,
    });
    return new Promise((resolve) => {
      const told = (applied: boolean): void => {
        if (applied) this.#untoldEpoch = 0;
        resolve(applied);
      };
      this.#queue.push({ data, told });
      this.#propose();
    });
  }

  /**
   * Proposes the commands in order, so that a session that comes again is added after its removal.
   */
  #propose(): void {
    const { shard, clock } = this.#options;
    while (this.#queue.length > 0 && !this.#pausing) {
      const [{ data, told }] = this.#queue as [Telling];
      const result = this.#ended ? NOT_LEADER : shard.propose(data, (fate) => told(fate.type === 'applied'));
      if (result.type === 'refused' && result.reason !== 'notLeader') {
        this.#pausing = true;
        clock.after(RETRY_MILLISECONDS, () => {
          this.#pausing = false;
          this.#propose();
        });
        return;
      }
      this.#queue.shift();
      if (result.type === 'refused') told(false);
    }
  }
}
