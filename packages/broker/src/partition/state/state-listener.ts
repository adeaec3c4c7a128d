import type { Leadership } from '@seriatim/multiraft';

/** Hears what applying an entry has changed. The state itself has no side effects. */
export interface StateListener {
  /** Records up to the new high watermark can be read. */
  advanced?(): void;
  /**
   * Retention removed the records below `lowWatermark`, or an image with this low watermark was
   * restored.
   */
  removed?(lowWatermark: number, firstIndex: number): void;
  /**
   * An image replaced the state. The segments must hold the entries from `firstIndex` on, with the
   * records up to `nextOffset`.
   */
  restored?(firstIndex: number, nextOffset: number): void;
  leadership?(leadership: Leadership): void;
  /** Groups moved away. */
  sealed?(): void;
  /** These groups ended. New groups may get their numbers. */
  forgotten?(groups: readonly number[]): void;
  /** A subscription was created, reset or deleted in this partition. */
  repositioned?(subscription: number): void;
}
