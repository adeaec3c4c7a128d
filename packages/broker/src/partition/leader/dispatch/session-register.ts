import { encodeSessions } from '../../state/subscription-command.ts';
import type { DispatchContext } from './dispatch-context.ts';

/** Milliseconds before a command that Raft refused is proposed again. */
const RETRY_MILLISECONDS = 1;

export type SessionRegisterOptions = Pick<DispatchContext, 'applied' | 'term' | 'state' | 'tokenEpoch'>;

interface Telling {
  readonly data: Uint8Array;
  readonly told: (applied: boolean) => void;
}

/**
 * Maintains the replicated list of attached sessions, which can resume their leases after a leader
 * change. A session is added before it gets messages. It is removed when it has left and its
 * settlements are durable, or when its time to resume is over.
 */
export class SessionRegister {
  readonly #options: SessionRegisterOptions;
  /** Sessions whose removal is not applied yet. A session is here once for each removal. */
  readonly #going: string[] = [];
  /** Commands that Raft has not taken yet. While there is one, a timer of the term runs. */
  readonly #queue: Telling[] = [];
  /**
   * The token epoch that must be in the log before a consumer sees it, or 0 if there is none.
   * Each reset raises the token epoch. Earlier releases wrote images without the number of
   * resets, so replicas can compute different epochs. The log entry raises every replica to this
   * epoch, so the next leader's epoch is higher.
   */
  #untoldEpoch: number;

  constructor(options: SessionRegisterOptions) {
    this.#options = options;
    this.#untoldEpoch = options.state.subscriptions.hasCountedResets ? options.tokenEpoch : 0;
    // The commands that wait are refused then, and their callers get their answers.
    options.term.onEnd(() => this.#propose());
  }

  /** True if the session and the token epoch are replicated, and no removal is pending. */
  isKnown(session: string): boolean {
    if (this.#untoldEpoch > 0) return false;
    return this.#options.applied.sessions.has(session) && !this.#going.includes(session);
  }

  /** Adds a session. Resolves with true when that is applied, or false if leadership ends first. */
  came(session: string): Promise<boolean> {
    return this.#tell([session], []);
  }

  /** Removes a session. Resolves like {@link came}. */
  async gone(session: string): Promise<boolean> {
    this.#going.push(session);
    const applied = await this.#tell([], [session]);
    this.#going.splice(this.#going.indexOf(session), 1);
    return applied;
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
      if (this.#queue.length === 1) this.#propose();
    });
  }

  /**
   * Proposes the commands in order, so that a returning session is added after its removal. It is
   * no task of the term, because the callers need their answers also at its end.
   */
  #propose(): void {
    const { term } = this.#options;
    while (this.#queue.length > 0) {
      const [{ data, told }] = this.#queue as [Telling];
      const result = term.propose(data, (fate) => told(fate.type === 'applied'));
      if (result.type === 'refused' && result.reason !== 'notLeader') {
        term.after(RETRY_MILLISECONDS, () => this.#propose());
        return;
      }
      this.#queue.shift();
      if (result.type === 'refused') told(false);
    }
  }
}
