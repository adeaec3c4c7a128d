package seriatim.client;

import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * What a reader calls between its messages, on the reading thread.
 *
 * @param onReset null for none
 * @param onRemoved null for none
 */
record ReadListeners(
    Consumer<ReadReset> onReset, LongConsumer onRemoved, Consumer<String> onPosition) {
  /** Tells the program of a break in the messages. Without a listener, it throws. */
  void reportBreak(ReadCursor.Batch batch) {
    ReadReset reset = batch.reset();
    if (reset != null && onReset != null) {
      onReset.accept(reset);
    } else if (reset != null) {
      Checks.require(
          batch.isAtOldest(),
          ErrorCode.READ_RESET,
          "what the reader has given is not the stored history (%s); drop it and read again,"
              + " or use onReset",
          reset.reason());
    }
    if (batch.removed() > 0 && onRemoved != null) {
      onRemoved.accept(batch.removed());
    } else if (batch.removed() > 0) {
      Checks.require(
          batch.isAtOldest(),
          ErrorCode.OFFSET_OUT_OF_RANGE,
          "%d unread messages of the group are removed; to read on behind them, use onRemoved",
          batch.removed());
    }
  }
}
