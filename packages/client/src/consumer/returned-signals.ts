/** Warns of a handler that returns what it should throw. */
import { isPostpone } from '../contracts/postpone.ts';
import { RejectMessage } from '../contracts/reject-message.ts';
import { emitWarning } from '../contracts/standard-error.ts';

/** Watches the results of one handler, and warns once. */
export class ReturnedSignals {
  #hasWarned = false;

  check(result: unknown): void {
    if (typeof result !== 'object' || this.#hasWarned) return;
    try {
      if (!(result instanceof RejectMessage || isPostpone(result))) return;
      this.#hasWarned = true;
      emitWarning(`a handler returned a ${result.name}, which counts as success; throw it instead`, {
        type: 'SeriatimWarning',
        code: 'SERIATIM_NOT_THROWN',
      });
    } catch {
      // A result that can't be examined, such as a revoked proxy, must not fail its message.
    }
  }
}
