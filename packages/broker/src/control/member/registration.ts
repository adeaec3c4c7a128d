import { RefusalError } from '@seriatim/protocol';
import type { NodeRecord } from '../../meta/model.ts';
import { pauseUnless } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';

const ATTEMPT_MILLISECONDS = 5_000;
/** Pause after an attempt that failed. */
const PAUSE_MILLISECONDS = 500;

/**
 * Registers this start of the node, and tries again until that succeeds. Resolves when the local
 * replica shows it, or `signal` aborts.
 */
export async function registerNode(
  { clock, fitness, onEvent, state, submit }: ControlContext,
  node: NodeRecord & { readonly restoredAt: number | undefined },
  signal: AbortSignal,
): Promise<void> {
  const onWait = (reason: string): void => onEvent(`this node is not registered yet: ${reason}`);
  let isCommitted = false;
  while (!signal.aborted) {
    await fitness.untilWell(clock.now() + ATTEMPT_MILLISECONDS, signal);
    try {
      const deadline = clock.now() + ATTEMPT_MILLISECONDS;
      const answer = await submit({ type: 'registerNode', ...node }, deadline);
      if (answer.type === 'done') return;
      onWait(answer.message);
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
      isCommitted ||= error.code === 'DEADLINE';
      onWait(error.message);
    }
    await pauseUnless(clock, PAUSE_MILLISECONDS, signal);
    // With a very slow disk, each attempt ends before this node has applied its command.
    if (isCommitted && state.node(node.id)?.bootNumber === node.bootNumber) return;
  }
}
