import type { ConsumeEvent, ConsumeOpen } from '@seriatim/protocol';
import type { SeriatimError } from '../contracts/error.ts';
import type { Delivery } from './delivery.ts';
import type { Lease } from './lease.ts';
import type { SentRow } from './settlement-ledger.ts';

/** Who the consumer is, and what it asks for. */
export interface ConsumerIdentity {
  readonly topic: string;
  readonly subscription: string;
  readonly consumer: string;
  readonly session: string;
  readonly groupMessagesMax: number;
}

/** What {@link ConsumerStreams} reports to the consumer. */
export interface ConsumerStreamsListener {
  /** There is a connection, for the first time or after {@link disconnected}. */
  connected(address: string): void;
  /** There has been no connection for a while. */
  disconnected(error: SeriatimError): void;
  delivered(delivery: Delivery): void;
  attached(partition: number, address: string): void;
  detached(partition: number, address: string): void;
  fellBehind(event: ConsumeEvent): void;
  /** The lease is over; `code` says why. */
  lost(lease: Lease, code: string): void;
  /** The lease's time is over by the local clock. The broker may not have ended it yet. */
  expired(lease: Lease): void;
  refused(sent: SentRow, code: string): void;
  streamError(address: string, error: SeriatimError): void;
  /** The consumer can't continue. */
  failed(error: SeriatimError): void;
}

/** Makes the `open` of a stream's first request, which names the leases to resume. */
export function openOf(identity: ConsumerIdentity, named: readonly Lease[]): ConsumeOpen {
  const heads = named.map(({ head }) => head);
  return {
    ...identity,
    announces: true,
    exactBytes: true,
    resumeGroups: named.map(({ group }) => group),
    resumePartitions: named.map(({ partition }) => partition),
    resumeRouteEpochs: named.map(({ routeEpoch }) => routeEpoch),
    resumeTokenEpochs: named.map(({ tokenEpoch }) => tokenEpoch),
    resumeTokenCounters: named.map(({ tokenCounter }) => tokenCounter),
    resumeSequences: named.map(({ last }) => last),
    resumeHeadOffsets: heads.map((head) => (head === null ? 0 : head.offset + 1)),
    resumeHeadAttempts: heads.map((head) => head?.attempt ?? 0),
    resumeSettledSequences: named.map(({ durableTo }) => durableTo),
  };
}
