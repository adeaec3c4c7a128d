package seriatim.client;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import seriatim.proto.v1.TimerChange;

/** A send from its call until its future completes. The lock of the queues guards what changes. */
final class PendingSend {
  final GroupKey key;
  final List<seriatim.proto.v1.Message> messages;
  final List<TimerChange> timers;

  /** The sequence that the first message must get, or 0 for any. */
  final long firstSequence;

  final String id;

  /** False if the only message is a placeholder that the caller did not give. */
  final boolean hasReceipts;

  /** The size in a request. */
  final long bytes;

  final long startMs = Timing.nowMs();

  /** The caller's own future. Until it is done, the caller can't know of a failure. */
  final CompletableFuture<?> future;

  /** The buffer's count of all bytes up to this send, or 0 if the buffer has not taken it. */
  long ticket;

  Flushes.Cohort cohort;
  SeriatimException error;

  private final Consumer<SendResult> onStored;

  /** Null without telemetry. */
  private final BiConsumer<SendResult, Throwable> observer;

  PendingSend(
      SendRequest request,
      List<seriatim.proto.v1.Message> messages,
      List<TimerChange> timers,
      long bytes,
      CompletableFuture<?> future,
      Consumer<SendResult> onStored,
      BiConsumer<SendResult, Throwable> observer) {
    this.key = new GroupKey(request.topic(), request.group());
    this.firstSequence = request.firstSequence;
    this.id = request.id;
    this.hasReceipts = !request.messages().isEmpty();
    this.messages = messages;
    this.timers = timers;
    this.bytes = bytes;
    this.future = future;
    this.onStored = onStored;
    this.observer = observer;
  }

  /** Conditions, ids and timer changes belong to a whole run. */
  boolean needsOwnRun() {
    return firstSequence > 0 || !timers.isEmpty() || !id.isEmpty();
  }

  /** Tells the caller. Exactly one argument is null. This runs the caller's callbacks. */
  void complete(SendResult result, SeriatimException failure) {
    try {
      if (observer != null) {
        observer.accept(result, failure);
      }
    } catch (RuntimeException thrown) {
      Log.LOGGER.log(Level.WARNING, "The telemetry has failed", thrown);
    }
    if (failure == null) {
      onStored.accept(result);
    } else {
      future.completeExceptionally(failure);
    }
  }
}
