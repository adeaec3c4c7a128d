import type { ConsumeOpen } from '@seriatim/protocol';
import type { TopicView } from '../../contracts/cluster.ts';
import type { ResumedLease } from '../../contracts/consume.ts';
import { AbsentError } from '../look-up.ts';

/**
 * The leases that a consumer names in its first request, by partition. Throws INVALID_REQUEST as an
 * {@link AbsentError} if one is in a partition that this node does not know.
 */
export function leasesToResume({ partitions }: TopicView, open: ConsumeOpen): Map<number, ResumedLease[]> {
  const found = new Map<number, ResumedLease[]>();
  open.resumeGroups.forEach((group, at) => {
    const partition = open.resumePartitions[at] as number;
    if (partitions[partition] === undefined) {
      const message = `resume_partitions has ${partition}; the topic has 0 to ${partitions.length - 1}`;
      throw new AbsentError('INVALID_REQUEST', message);
    }
    const lease = {
      group,
      routeEpoch: open.resumeRouteEpochs[at] as number,
      tokenEpoch: open.resumeTokenEpochs[at] as number,
      tokenCounter: open.resumeTokenCounters[at] as number,
      lastSequence: open.resumeSequences[at] as number,
      headOffset: (open.resumeHeadOffsets[at] as number) - 1,
      headAttempt: open.resumeHeadAttempts[at] as number,
      settledSequence: open.resumeSettledSequences[at] as number,
    };
    const leases = found.get(partition);
    if (leases === undefined) found.set(partition, [lease]);
    else leases.push(lease);
  });
  return found;
}
