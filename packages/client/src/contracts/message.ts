import type { MessageContent } from '@seriatim/protocol';

/**
 * A message to send. Messages of one group keep their order; there is no order between groups.
 *
 * A message can have up to 64 `headers`. Its `key` is for your own use, and does not affect the
 * order. Strings travel as UTF-8. An unknown field is an error, but you can forward a message that
 * you have consumed or read.
 */
export interface OrderedMessage extends MessageContent {
  /** The ordering key: 1 to 256 bytes of UTF-8. */
  readonly group: string;
}

/** Where a message is stored. */
export interface Receipt {
  readonly partition: number;
  readonly offset: number;
  /** Position in its group, from 1. */
  readonly sequence: number;
  /** An earlier attempt, or a send with its id, had stored it: this is the first receipt. */
  readonly duplicate: boolean;
  /**
   * The route epoch that `sequence` belongs to, as in a stored message. It is missing if the node
   * does not tell it.
   */
  readonly routeEpoch?: number;
}

/** Confirms the change of a timer. No message was stored, so `offset` and `sequence` are 0. */
export interface TimerReceipt extends Receipt {
  readonly name: string;
  /**
   * Only from `cancelTimer`. False: no such timer was pending, so nothing was cancelled. It is
   * missing in a `duplicate` receipt, because that is not known then.
   */
  readonly cancelled?: boolean;
}
