import type { ConfirmWaiting } from '../contracts/confirm-waiting.ts';
import { laterStage } from '../control/admin/later-stage.ts';
import { confirmingActions } from '../partition-calls/administration.ts';
import type { ApiContext } from './context.ts';

/**
 * The context of one administrative action. An action can wait for seconds, and its client can
 * leave meanwhile. So each command for the meta shard or a partition is confirmed first.
 */
export function confirmingContext(context: ApiContext, confirm: ConfirmWaiting): ApiContext {
  const confirmWaiting = (): Promise<void> => laterStage(confirm());
  const administration = confirmingActions(context.administration, confirmWaiting);
  return { ...context, ...context.metaActions(confirmWaiting), administration, confirmWaiting };
}
