import { RefusalError } from '@seriatim/protocol';
import type { NodeContext } from '../contracts/context.ts';
import type { MetaState } from '../meta/state.ts';
import { Waiters } from '../runtime/deadline.ts';

type Context = Pick<NodeContext, 'clock' | 'fitness' | 'leaders'> & { readonly state: MetaState };

/**
 * Waits until this node's meta state, or what it knows of the leaders, shows something. A wait ends
 * with NOT_READY as soon as this node has a trouble.
 */
export class MetaWaits {
  readonly #context: Context;
  readonly #changes = new Waiters();

  constructor(context: Context) {
    this.#context = context;
    context.state.onChange(() => this.#changes.wake());
    context.leaders.onChange(() => this.#changes.wake());
    context.fitness.onChange(() => this.#changes.wake());
  }

  /**
   * Waits for the effect of a command: returns what `look` finds, now or after a change. At
   * `deadline` it rejects with DEADLINE, outcome unknown, and the message `late()`.
   */
  until<T>(deadline: number, look: () => T | undefined, late: () => string): Promise<T> {
    const refusal = (): RefusalError => new RefusalError('DEADLINE', late(), { outcome: 'unknown' });
    return this.#changes.until(this.#context.clock, deadline, this.#whileWell(look), refusal);
  }

  #whileWell<T>(look: () => T | undefined): () => T | undefined {
    return () => {
      const found = look();
      const { reason } = this.#context.fitness;
      if (found !== undefined || reason === null) return found;
      throw new RefusalError('NOT_READY', reason, { outcome: 'unknown' });
    };
  }
}
