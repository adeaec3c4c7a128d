/**
 * The id of a run, as nodes pass it on: {@link RUN_ID_WORDS} words of 32 bits. Four are the hash of
 * the id, and the fifth is the checksum of the run's values and timer changes.
 */
export const RUN_ID_WORDS = 5;
/** The place of the checksum among the words. */
export const ID_CHECKSUM = 4;

/** `ids` has the words of each run. The first word of a hash is never 0. */
export function hasId(ids: Int32Array | undefined, run: number): ids is Int32Array {
  return ids !== undefined && ids[run * RUN_ID_WORDS] !== 0;
}

/** True if one of the runs or parts in `ids` has an id. */
export const hasAnyId = (ids: Int32Array | undefined): boolean => ids?.some((word) => word !== 0) === true;

/** Ends the text of ID_REUSED. */
export const REUSED_ID_ADVICE =
  'That send is stored, and this one is not. If both are the same request, use the first receipt: another id would store it twice';
