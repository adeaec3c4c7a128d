import type { NodeId } from '@seriatim/multiraft';
import type { ControlContext } from '../context.ts';

const ANSWER_MILLISECONDS = 1_000;

type Context = Pick<ControlContext, 'ask' | 'clock' | 'state'>;

/**
 * The nodes that get no leaders, because they replay their logs, or lacked a quorum or a working
 * disk a moment ago. Each node knows that itself, so a new leader of meta learns it too.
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
      () => false,
    );
    if (isSteady) this.#nodes.delete(node);
    else this.#nodes.add(node);
    return isSteady;
  }

  /** Asks those again whose last answer was no. */
  async review(): Promise<void> {
    for (const node of this.#nodes)
      if (this.#context.state.node(node) === undefined) this.#nodes.delete(node);
    await Promise.all([...this.#nodes].map((node) => this.mayLead(node)));
  }
}
