/** Keeps an administrative action from taking effect after its caller has given it up. */
import { RefusalError, toRefusal } from '@seriatim/protocol';
import type { Attempt } from '@seriatim/protocol/attempts';
import type { ConfirmWaiting } from '../contracts/confirm-waiting.ts';
import { laterStage } from '../control/admin/later-stage.ts';
import { attemptId, givenUpIds } from '../meta/fence-table.ts';
import { confirmingActions } from '../partition-calls/administration.ts';
import type { ApiContext } from './context.ts';

/** What a transport knows of the caller of an action. */
export interface ActionControls {
  /** Absent where no request can be late, as in a test broker. */
  readonly confirmWaiting?: ConfirmWaiting | undefined;
  /** Absent if the client does not number its attempts. */
  readonly attempt?: Attempt | undefined;
}

/** Fences the attempts that the caller has given up, and then runs the action. */
export async function runAction<Answer>(
  context: ApiContext,
  controls: ActionControls,
  deadline: number,
  action: (context: ApiContext) => Promise<Answer>,
): Promise<Answer> {
  const { fences } = context;
  const { attempt, confirmWaiting } = controls;
  await requireWanted(context, controls);
  if (attempt !== undefined && !(await fences.commit(givenUpIds(attempt), deadline))) {
    const reason = context.fitness.reason ?? 'try again';
    throw new RefusalError(
      'NO_META_LEADER',
      `the earlier attempts of this call are not fenced yet; ${reason}`,
    );
  }
  // The node has an id of its own, because the client may name none, or never come back.
  const own = fences.isEnabled ? [context.token()] : [];
  const attempts = attempt === undefined ? own : [...own, attemptId(attempt)];
  try {
    return await action(actionContext(context, attempts, confirmWaiting));
  } catch (error) {
    if (toRefusal(error).outcome === 'unknown') fences.add(own);
    throw error;
  }
}

/** For an action that must run to its end, and that begins without a quorum of the meta shard. */
export async function runRecovery<Answer>(
  context: ApiContext,
  controls: ActionControls,
  deadline: number,
  action: (context: ApiContext) => Promise<Answer>,
): Promise<Answer> {
  await requireWanted(context, controls);
  const answer = await action(context);
  if (controls.attempt !== undefined) await context.fences.commitSoon(givenUpIds(controls.attempt), deadline);
  return answer;
}

async function requireWanted(
  { fences }: ApiContext,
  { attempt, confirmWaiting }: ActionControls,
): Promise<void> {
  await confirmWaiting?.();
  const refusal = attempt === undefined ? null : fences.refusalOf([attemptId(attempt)]);
  if (refusal !== null) throw refusal;
}

/**
 * An action can wait for seconds, and its client can leave meanwhile. So each command for the meta
 * shard or a partition is confirmed first, and names the attempts.
 */
function actionContext(
  context: ApiContext,
  attempts: readonly string[],
  confirm?: ConfirmWaiting,
): ApiContext {
  const confirmWaiting = async (): Promise<void> => confirm && laterStage(confirm());
  const askFenced = context.fences.isEnabled ? context.fencedCalls.asking(attempts) : undefined;
  const administration = confirmingActions(context.administration, confirmWaiting, askFenced);
  const meta = context.metaActions({ attempts, confirmWaiting });
  return { ...context, ...meta, administration, confirmWaiting, askFenced };
}
