package seriatim.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Who waits for a send.
 *
 * @param future until it is done, the caller can't know of a failure
 * @param deadlineMs when the send times out
 */
record Caller(
    Kind kind, CompletableFuture<?> future, Consumer<SendResult> onStored, long deadlineMs) {
  enum Kind {
    /** It never waits for space, and learns of a failure from its future. */
    TRYING,
    /** It waits for space, and might never look at its future. */
    WAITING,
    /** It waits for space, and then for a reply. */
    CALLING
  }
}
