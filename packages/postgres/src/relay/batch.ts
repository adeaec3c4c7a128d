/** What the parts of a relay pass to each other. */
import type { SeriatimError } from '@seriatim/client';
import type { Row, RowKey } from '../outbox/row-codec.ts';

export interface GroupKey {
  readonly topic: string;
  /** The hex digits of the group's name. */
  readonly hex: string;
}

/** The next rows of one group. */
export interface Batch extends GroupKey {
  readonly group: string;
  /** In their order, and never empty. */
  readonly rows: readonly Row[];
  readonly bytes: number;
  /** Failures in a row so far. */
  readonly attempts: number;
  /** An earlier send whose outcome the database lacks. It must be resolved first. */
  readonly mark: Mark | null;
  /** When that mark was written, on the scale of `performance.now()`. */
  readonly markedAt: number;
}

/** How many messages a group has. */
export interface Position {
  readonly clusterId: string;
  readonly featureLevel: number;
  readonly partition: number;
  /** Those of one producer name. */
  readonly own: number;
  /** Those of all producers, or fewer. */
  readonly all: number;
}

/** Is durable before its send begins. The name's next messages in the group are exactly `rows`. */
export interface Mark {
  readonly producerName: string;
  readonly before: Position;
  readonly rows: readonly RowKey[];
}

/** What became of a batch. Without a failure, the group's mark ends, and the group goes on. */
export interface Outcome {
  readonly batch: Batch;
  readonly stored: readonly RowKey[];
  readonly failure?: Failure;
}

export interface Failure {
  /**
   * - `refused`: nothing else is stored, so the mark ends.
   * - `unknown`: the mark stays, and the next attempt asks the broker.
   * - `forgotten`: the broker can't tell any more, so the group waits for an operator.
   */
  readonly type: 'refused' | 'unknown' | 'forgotten';
  readonly error: SeriatimError;
  /** What `skip` would delete. */
  readonly rows: readonly RowKey[];
}

export const keyOf = ({ topic, hex }: GroupKey): string => `${topic} ${hex}`;

export const keysOf = (rows: readonly RowKey[]): RowKey[] => rows.map(({ number, id }) => ({ number, id }));

/** Splits batches by a text, as `Map.groupBy` does from Node 21. */
export function batchesBy(batches: readonly Batch[], textOf: (batch: Batch) => string): Map<string, Batch[]> {
  const parts = new Map<string, Batch[]>();
  for (const batch of batches) {
    const part = parts.get(textOf(batch)) ?? [];
    part.push(batch);
    parts.set(textOf(batch), part);
  }
  return parts;
}
