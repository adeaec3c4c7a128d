import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { ControlContext } from '../context.ts';

const ANSWER_MILLISECONDS = 1_000;

type Context = Pick<ControlContext, 'ask' | 'clock'>;

/**
 * The nodes that get no leaders, because they lacked a quorum or a working disk a moment ago. Each
 * node remembers that itself, so a new leader of meta learns it too.
 */
export class UnsteadyNodes {
  readonly #context: Context;
  readonly #nodes = new Set<NodeId>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** True if the node's last answer was no. */
  has(node: NodeId): boolean {
    return this.#nodes.has(node);
  }

  /** Asks a node whether it may get leaders now. */
  async mayLead(node: NodeId): Promise<boolean> {
    const { ask, clock } = this.#context;
    const isSteady = await ask(node, { type: 'steady' }, clock.now() + ANSWER_MILLISECONDS).then(
      ({ done }) => done,
      // A node of an earlier release does not know the question.
      (error: unknown) => error instanceof RefusalError && error.code === 'INTERNAL',
    );
    if (isSteady) this.#nodes.delete(node);
    else this.#nodes.add(node);
    return isSteady;
  }

  /** Asks those again whose last answer was no. */
  async review(): Promise<void> {
    await Promise.all([...this.#nodes].map((node) => this.mayLead(node)));
  }
}
