/** Registers this node in the meta state, with its addresses, process and start. */
import type { Clock } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { NodeRecord } from '../../meta/model.ts';
import { pauseUnless } from '../../runtime/deadline.ts';
import type { Submit } from '../client.ts';

/** What {@link registerNode} needs. */
export interface RegistrationOptions {
  readonly clock: Clock;
  readonly node: NodeRecord & { readonly restoredAt?: number | undefined };
  readonly submit: Submit;
  /** Told why it is not done yet. */
  readonly onWait: (reason: string) => void;
}

const ATTEMPT_MILLISECONDS = 5_000;
/** Pause after an attempt that failed. */
const PAUSE_MILLISECONDS = 500;

/**
 * Registers this start of the node, and tries again until that succeeds. Resolves when the local
 * replica shows it, or `signal` aborts.
 */
export async function registerNode(options: RegistrationOptions, signal: AbortSignal): Promise<void> {
  const { clock, node, submit, onWait } = options;
  while (!signal.aborted) {
    try {
      const deadline = clock.now() + ATTEMPT_MILLISECONDS;
      const answer = await submit({ type: 'registerNode', ...node }, deadline);
      if (answer.type === 'done') return;
      onWait(answer.message);
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
      onWait(error.message);
    }
    await pauseUnless(clock, PAUSE_MILLISECONDS, signal);
  }
}
