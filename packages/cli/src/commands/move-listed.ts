import { SeriatimError } from '@seriatim/client';
import { MOVED_GROUPS_MAX } from '@seriatim/protocol';

/**
 * Moves groups that a command has chosen itself, and counts them. It leaves out those that have
 * ended since, because the broker refuses a whole request for one of them.
 */
export async function moveListed(
  groups: readonly string[],
  move: (groups: readonly string[]) => Promise<number>,
): Promise<number> {
  try {
    // With one request for each attempt, a refusal has moved nothing.
    if (groups.length <= MOVED_GROUPS_MAX) return await move(groups);
  } catch (error) {
    if (!(error instanceof SeriatimError) || error.code !== 'UNKNOWN_GROUP') throw error;
    if (groups.length <= 1) return 0;
  }
  const half = groups.length >> 1;
  return (await moveListed(groups.slice(0, half), move)) + (await moveListed(groups.slice(half), move));
}
