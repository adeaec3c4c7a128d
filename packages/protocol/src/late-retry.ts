/** What the node and the SDK share of the rule for a late retry. */
import { GROUP_IDLE_MILLISECONDS_MIN } from './limits.ts';
import type { TopicSettings } from './topic-settings.ts';

/** No group has this sequence. A run that expects it gets its receipt or a conflict. */
export const PROBE_SEQUENCE: number = Number.MAX_SAFE_INTEGER;

/** The least time for which retention keeps a message, in milliseconds. */
export function messageLifeOf(settings: Pick<TopicSettings, 'retentionMs' | 'retentionBytes'>): number {
  return settings.retentionBytes > 0 ? 0 : settings.retentionMs || Number.POSITIVE_INFINITY;
}

/**
 * The least time between a run and the end of its group, in milliseconds. A group stays until
 * retention has removed its messages, and until it has been idle for long.
 */
export function groupLifeOf(
  settings: Pick<TopicSettings, 'retentionMs' | 'retentionBytes' | 'groupTtlMs'>,
  timersOnly: boolean,
): number {
  const { groupTtlMs } = settings;
  // A node that names no time to live never ends a group.
  if (groupTtlMs === 0) return Number.POSITIVE_INFINITY;
  // Placeholders store no message that would keep the group.
  const stored = timersOnly ? 0 : messageLifeOf(settings);
  return Math.max(stored, Math.min(groupTtlMs, GROUP_IDLE_MILLISECONDS_MIN));
}
