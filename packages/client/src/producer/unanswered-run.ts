/**
 * Handles runs whose requests keep ending without a node's answer, for example because a proxy
 * refuses their size. Each such request is split, until the run that causes it is alone. That run
 * is ended when nobody waits for it.
 */
import type { RefusalError } from '@seriatim/protocol';
import { UnreachableError } from '../contracts/error.ts';
import type { Run } from './lane.ts';
import { isAwaited } from './late-retry.ts';
import type { BuiltRequest } from './request-builder.ts';

/** A fail-over loses one attempt, so the first loss splits nothing. */
const LOSSES_BEFORE_SPLIT = 2;
/** After this many futile attempts in a row, the producer ends a run. */
export const FUTILE_ATTEMPTS_MAX = 3;
/** Timeout of the call that shows whether the node answers. */
const CHECK_MILLISECONDS = 1000;

/**
 * Counts the lost attempts of a request's runs. Halving the size keeps requests large in an outage:
 * each loss adds only about one request.
 */
export function countLosses({ runs, bytes }: BuiltRequest, error: RefusalError): void {
  if (!isLoss(error)) return;
  for (const run of runs) {
    if (++run.losses < LOSSES_BEFORE_SPLIT) continue;
    run.requestBytesMax = Math.min(run.requestBytesMax, bytes.length / 2);
  }
}

/** True if the request has only one run, and nobody waits for it. */
export const isOrphan = ({ runs }: BuiltRequest): boolean => runs.length === 1 && !runs.some(isAwaited);

/**
 * Counts the attempts of an orphan that were lost although the node answers another call. A timeout
 * does not count, because a partition without a quorum causes those too.
 */
export async function countFutileAttempt({ runs, link }: BuiltRequest, error: RefusalError): Promise<void> {
  const run = runs[0] as Run;
  const futile =
    isLoss(error) &&
    error.code !== 'DEADLINE' &&
    (await link.connection.call('GetCapabilities', {}, CHECK_MILLISECONDS).then(Boolean, () => false));
  run.futileAttempts = futile ? run.futileAttempts + 1 : 0;
}

/** True if the request was sent, and no node answered it. */
const isLoss = (error: RefusalError): boolean =>
  error instanceof UnreachableError && error.outcome === 'unknown';
