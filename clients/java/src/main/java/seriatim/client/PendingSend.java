package seriatim.client;

import java.lang.System.Logger.Level;
import java.util.List;
import seriatim.client.internal.LogLines;
import seriatim.proto.v1.TimerChange;

/** A send from its call until its future completes. The lock of the queues guards what changes. */
final class PendingSend {
  final GroupKey key;
  final List<seriatim.proto.v1.Message> messages;
  final List<TimerChange> timers;

  /** The sequence that the first message must get, or 0 for any. */
  final long firstSequence;

  final String id;

  /** Its failure concerns no other send, and the failure of another does not concern it. */
  final boolean isIndependent;

  /** False if the only message is a placeholder that the caller did not give. */
  final boolean hasReceipts;

  /** The size in a request. */
  final long bytes;

  final Caller caller;

  /** The buffer's count of all bytes up to this send, or 0 if the buffer has not taken it. */
  long admittedBytes;

  /** Counts the sends of the producer, from 1. */
  long number;

  /** The losses of the caller's thread. Null unless the caller is of the waiting kind. */
  LostSends lossesOfThread;

  SeriatimException error;

  /** A node has refused a shared run with this send, which might be the cause. */
  boolean isSuspect;

  /** Null without telemetry. */
  private final Telemetry.SendObservation observation;

  PendingSend(
      SendRequest request,
      List<seriatim.proto.v1.Message> messages,
      List<TimerChange> timers,
      long bytes,
      Caller caller,
      Telemetry.SendObservation observation) {
    this.key = new GroupKey(request.topic(), request.group());
    this.firstSequence = request.firstSequence;
    this.id = request.id;
    this.isIndependent = request.isIndependent;
    this.hasReceipts = !request.messages().isEmpty();
    this.messages = messages;
    this.timers = timers;
    this.bytes = bytes;
    this.caller = caller;
    this.observation = observation;
  }

  /**
   * Conditions, ids, timer changes and failures belong to a whole run, unless it has {@link Parts}.
   */
  boolean needsOwnRun() {
    return firstSequence > 0 || !timers.isEmpty() || !id.isEmpty() || isIndependent;
  }

  boolean mayBePart() {
    return firstSequence == 0 && timers.isEmpty() && !isSuspect;
  }

  boolean isCall() {
    return caller.kind() == Caller.Kind.CALLING;
  }

  boolean isDone() {
    return caller.future().isDone();
  }

  /** Runs the caller's callbacks. */
  void succeed(SendResult result) {
    if (observation != null) {
      observe(() -> observation.onStored().accept(result));
    }
    caller.onStored().accept(result);
  }

  /** Runs the caller's callbacks. */
  void fail(SeriatimException failure) {
    if (observation != null) {
      observe(() -> observation.onFailed().accept(failure));
    }
    caller.future().completeExceptionally(id.isEmpty() ? failure : failure.withSendId(id));
  }

  private static void observe(Runnable report) {
    try {
      report.run();
    } catch (Throwable thrown) {
      LogLines.write(Level.WARNING, "The telemetry has failed", thrown);
    }
  }
}
