/** The feature levels at which a node runs. Only the folders `earlier` know lower ones. */

/** The level of the previous release. Below it, a node opens no partition and serves no client. */
export const FLOOR_LEVEL = 10;
/**
 * The newest format and behaviour that this program knows. A new cluster begins at this level. An
 * upgraded one gets it when an operator finishes the upgrade.
 */
export const FEATURE_LEVEL = 11;

/** A step can mark its reply as a refusal. */
export const REFUSALS_LEVEL = 11;
/** A change of settings can have the condition that nobody else has changed them meanwhile. */
export const DECLARATIONS_LEVEL = 11;
/** Rows say by how long their failing head was postponed. That does not count for the retries. */
export const POSTPONED_TIME_LEVEL = 11;
/** A partition notes the history that a subscription starts with, and how much of it was removed. */
export const HISTORY_LEVEL = 11;
/** The deletion of a group leaves its ids until their window ends. */
export const DELETED_IDS_LEVEL = 11;
/** Subscriptions can give up messages, and a partition at its size limit refuses producers. */
export const EXPIRY_LEVEL = 11;
/** A leader leaves out the messages of a range for which the reader has no room. */
export const READ_ROOM_LEVEL = 11;
/** Every node checks the etag of an action. */
export const ETAGS_LEVEL = 11;
/** The list of actions has cancelled timers, and parks don't push the operators' actions out. */
export const ACTION_LIST_LEVEL = 11;
/** The cluster remembers the reports of the relays of PostgreSQL outboxes. */
export const RELAYS_LEVEL = 11;
/** A subscription can cancel a group's messages. */
export const CANCEL_LEVEL = 11;

/** True for older data, and for a new cluster until all its nodes have started. */
export const isBelowFloor = ({ featureLevel }: { readonly featureLevel: number }): boolean =>
  featureLevel < FLOOR_LEVEL;
