import { RefusalError } from '@seriatim/protocol';

/**
 * Resolves if the client of a call still waits for its answer, and otherwise rejects with
 * {@link clientLeft}. A client that has left may have repeated the call at another node, and used
 * its names again. See docs/decisions/network/053-late-requests.md.
 */
export type ConfirmWaiting = () => Promise<void>;

export const clientLeft = (): RefusalError =>
  new RefusalError('DEADLINE', 'the client has cancelled the call, or has answered no ping in time');
