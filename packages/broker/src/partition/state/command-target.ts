import type { AppendHeader } from './append-header.ts';
import type { GroupKey, GroupNumber } from './group-key.ts';
import type { StateTables } from './image-sections.ts';
import type { MemoryTail } from './memory-tail.ts';
import type { StateListeners } from './state-listeners.ts';
import type { TrafficMeter } from './traffic-meter.ts';

/** What commands read and change. PartitionState implements it, and describes each member. */
export interface CommandTarget extends Readonly<StateTables> {
  nextOffset: number;
  lowWatermark: number;
  firstIndex: number;
  highestForgotten: number;
  lastTimestamp: number;
  readonly appendHeader: AppendHeader;
  readonly listeners: StateListeners;
  readonly tail: MemoryTail;
  readonly traffic: TrafficMeter;
  now(): number;
  nameOf(key: GroupKey): string;
  addGroup(group: GroupNumber, name: Uint8Array, start: number, end: number): void;
  timersChanged(group: GroupNumber): void;
}
