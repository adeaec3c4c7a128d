package seriatim.client;

import com.google.protobuf.ByteString;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import seriatim.client.internal.Values;
import seriatim.client.serde.Deserializer;

/** One caller's wait for a reply, from before its message is stored. */
final class ReplyWait<R> {
  /** The node explains a missing reply at the deadline. Its answer needs this much more time. */
  private static final long EXPLANATION_MS = 300;

  final CompletableFuture<R> future = new CompletableFuture<>();
  final String subscription;
  final long deadlineMs;

  /** Null until the message is stored. */
  volatile CallReceipt receipt;

  /** Why the last request gave no reply. */
  volatile SeriatimException obstacle;

  private final Deserializer<R> deserializer;

  /** Empty if the caller only waits again. */
  private final String sendId;

  ReplyWait(String subscription, Deserializer<R> deserializer, long timeoutMs, String sendId) {
    this.sendId = sendId;
    this.subscription = Checks.name("subscription", subscription);
    this.deserializer = Objects.requireNonNull(deserializer, "deserializer");
    this.deadlineMs = Timing.nowMs() + timeoutMs;
  }

  long leftMs() {
    return deadlineMs - Timing.nowMs();
  }

  void startTimer() {
    Future<?> timer = Threads.after(leftMs() + EXPLANATION_MS, this::expire);
    future.whenComplete((reply, error) -> timer.cancel(false));
  }

  /** Each caller gets a thread, so that its callbacks delay no other reply. */
  void succeed(ByteString reply) {
    Threads.POOL.execute(
        () -> {
          try {
            future.complete(Values.decode(deserializer, reply.toByteArray()));
          } catch (SeriatimException error) {
            failUnreadable(error);
          } catch (Throwable thrown) {
            failUnreadable(
                new SeriatimException(
                    ErrorCode.INVALID_MESSAGE, "the deserializer has failed: " + thrown, thrown));
          }
        });
  }

  void refuse(ByteString reply) {
    var problem = new SeriatimException(ErrorCode.REFUSED, "its step has refused it");
    problem.stepOutcome = StepOutcome.COMMITTED;
    var error = new CallException(problem, receipt, sendId, reply.toByteArray());
    Threads.POOL.execute(() -> future.completeExceptionally(error));
  }

  private void failUnreadable(SeriatimException problem) {
    SeriatimException own = problem.withUnknown(true);
    own.stepOutcome = StepOutcome.COMMITTED;
    fail(own);
  }

  void fail(SeriatimException problem) {
    // With INVALID_REQUEST, the receipt names no stored message.
    boolean isStored = !problem.is(ErrorCode.INVALID_REQUEST);
    SeriatimException error =
        isStored
            ? new CallException(problem, receipt, sendId, null)
            : problem.withUnknown(true).withSendId(sendId);
    Threads.POOL.execute(() -> future.completeExceptionally(error));
  }

  void expire() {
    SeriatimException last = obstacle;
    String why = last == null ? "no node has answered" : last.detail;
    var timeout = new SeriatimException(ErrorCode.DEADLINE, "no reply in time: " + why, true, last);
    timeout.reason = last == null ? null : last.reason;
    fail(timeout);
  }
}
