/**
 * The code of the event LEADER_CHANGED after a planned hand-over. The partition's settlement rows
 * that are not durable have had no effect, so a consumer may send them to the new leader.
 */
export const CONSUME_EVENT_CODE_HANDED_OVER = 'HANDED_OVER';

/**
 * The code of the event DRAINING just before a stream ends. The node has answered all settlement
 * rows that it took, so the rows without an answer have had no effect.
 */
export const CONSUME_EVENT_CODE_ALL_ANSWERED = 'ALL_ANSWERED';
