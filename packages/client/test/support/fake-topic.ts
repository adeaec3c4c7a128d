/** What the fake broker remembers. */
import type { Buffer } from 'node:buffer';
import type { DecodedMessage, TopicInfo } from '@seriatim/protocol';

export interface StoredRecord {
  readonly partition: number;
  readonly offset: number;
  readonly group: string;
  readonly sequence: number;
  readonly routeEpoch: number;
  readonly bytes: Buffer;
  readonly message: DecodedMessage;
}
export interface StoredRun {
  readonly first: number;
  readonly count: number;
  readonly checksum: number;
  readonly offset: number;
  readonly sequence: number;
}
export interface GroupState {
  partition: number;
  routeEpoch: number;
  lastSequence: number;
  readonly writers: Map<number, { last: number; readonly runs: Map<number, StoredRun> }>;
}
export interface FakePartition {
  /** Index of the node; -1: no leader. */
  leader: number;
  readonly records: StoredRecord[];
}
export const newGroup = (partition: number): GroupState => ({
  partition,
  routeEpoch: 7,
  lastSequence: 0,
  writers: new Map(),
});
export const NO_GROUP: GroupState = newGroup(0);
export interface FakeTopic {
  readonly info: TopicInfo;
  readonly partitions: FakePartition[];
  readonly groups: Map<string, GroupState>;
}
export type RunResult =
  | { readonly duplicate: boolean; readonly offset: number; readonly sequence: number }
  | RunError;
export interface RunError {
  readonly code: string;
  readonly message: string;
  readonly partition: number;
  readonly leaderAddress: string;
  readonly currentSequence?: number;
}
