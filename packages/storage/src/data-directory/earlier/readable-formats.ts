/**
 * Until an upgrade is finished, a node writes only what the release before it can read, so that it
 * can go back. The identity of its directory tells which release that may be.
 */
import type { Identity } from '../identity.ts';

/** No release that lacks extracts can start in a directory of this level. */
const EXTRACTS_LEVEL = 10;

/** The lowest version of the identity file. */
export const VERSION_WITHOUT_MEMBERSHIP = 1;
const VERSION_WITHOUT_LEVEL = 2;
const VERSION_AT_LEVELS_8_AND_9 = 3;

/** The version of an identity file that has no level, or one below 10. */
export function earlierVersionOf({ featureLevel, isConverted, membership }: Identity): number {
  if (featureLevel !== undefined) return VERSION_AT_LEVELS_8_AND_9;
  return membership === undefined && !isConverted ? VERSION_WITHOUT_MEMBERSHIP : VERSION_WITHOUT_LEVEL;
}

/** An identity has a level from level 8 on. The releases before can't read a reused file. */
export function mayReuseJournalFiles({ featureLevel }: Identity): boolean {
  return featureLevel !== undefined;
}

export function mayWriteExtracts({ featureLevel = 0 }: Identity): boolean {
  return featureLevel >= EXTRACTS_LEVEL;
}
