import type { NodeStore } from '@seriatim/storage';
import type { NodeConfig } from '../config/config.ts';

/**
 * The writes for which a disk has space. Each level includes the lower ones. Retention waits for
 * the work of the lower levels, so that work must go on longer. Nodes exchange these numbers.
 */
export const DISK_LEVELS = {
  /** Only small commands, such as settlements and those of retention. */
  commands: 0,
  /** Copies that let retention remove an old segment. */
  copies: 1,
  steps: 2,
  /** Emits, dead letters and fired timers. */
  backlog: 3,
  producers: 4,
  /** Also the producers of partitions that hold messages beyond their retention. */
  all: 5,
} as const;

/** The other partitions of a large node need more space to grow and shrink than a fixed amount. */
const STORED_PART = 1 / 10;
/** A backlog leaves this part of the space between the two settings to steps and copies. */
const STEPS_PART = 1 / 4;
/** Copies leave this part of `runBytesMin` to commands and images. */
const COMMANDS_PART = 1 / 2;

/** The highest of {@link DISK_LEVELS} that this node's disk had at its last check. */
export function diskLevel(
  store: Pick<NodeStore, 'space' | 'status'>,
  { produceBytesMin, runBytesMin }: NodeConfig['freeSpace'],
): number {
  const status = store.status();
  const { freeBytes, segmentBytes } = store.space();
  if (status === 'ok') {
    const marginBytes = Math.max(produceBytesMin, segmentBytes * STORED_PART);
    return freeBytes >= produceBytesMin + marginBytes ? DISK_LEVELS.all : DISK_LEVELS.producers;
  }
  if (status === 'stop')
    return freeBytes >= runBytesMin * COMMANDS_PART ? DISK_LEVELS.copies : DISK_LEVELS.commands;
  const backlogBytesMin = runBytesMin + (produceBytesMin - runBytesMin) * STEPS_PART;
  return freeBytes >= backlogBytesMin ? DISK_LEVELS.backlog : DISK_LEVELS.steps;
}
