import type { NewTopic } from '@seriatim/client';

/** A topic that the test disturbs. It has one subscription, of the same name. */
export interface ChaosTopic extends NewTopic {
  /** How many groups it gets: `group-0`, `group-1`, and so on. */
  readonly groups: number;
  readonly consumers: number;
}

/** An unused group of {@link ENDING} ends after this time. */
export const GROUP_TTL_MILLISECONDS = 10_000;

/** Keeps all messages. */
export const LASTING: ChaosTopic = {
  name: 'lasting',
  partitions: 8,
  replicas: 3,
  groups: 120,
  consumers: 3,
};

/** Removes what is settled, so that its groups end and begin again. */
export const ENDING: ChaosTopic = {
  name: 'ending',
  partitions: 2,
  replicas: 3,
  retention: '1s',
  groupTtl: `${GROUP_TTL_MILLISECONDS}ms`,
  cleanupInterval: '500ms',
  groups: 150,
  consumers: 2,
};

export const TOPICS: readonly ChaosTopic[] = [LASTING, ENDING];
