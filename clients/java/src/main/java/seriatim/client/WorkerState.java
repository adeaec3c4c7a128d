package seriatim.client;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import seriatim.client.internal.LogLines;

/** What the threads of a worker and its user share: the status, and the wish to stop. */
final class WorkerState {
  private final Consumer<WorkerStatus> listener;
  private final Semaphore wakeUps = new Semaphore(0);

  /** Ends with the listener's last call, so that it hears of changes in their order. */
  private CompletableFuture<Void> told = CompletableFuture.completedFuture(null);

  private volatile WorkerStatus status = WorkerStatus.DISCONNECTED;
  private volatile long stopByMs = Long.MAX_VALUE;
  private boolean ended;

  /** Null unless the worker must end with {@link ErrorCode#CLOSED}. */
  private volatile String abandonedFor;

  WorkerState(Consumer<WorkerStatus> listener) {
    this.listener = listener;
  }

  WorkerStatus status() {
    return status;
  }

  void connected(List<Integer> missingPartitions) {
    var state =
        missingPartitions.isEmpty() ? WorkerStatus.State.CONNECTED : WorkerStatus.State.PARTIAL;
    change(new WorkerStatus(state, missingPartitions));
  }

  void disconnected() {
    change(WorkerStatus.DISCONNECTED);
  }

  synchronized void ended() {
    ended = true;
    notifyAll();
  }

  /** Returns false after the timeout, and if the worker has ended. */
  synchronized boolean awaitConnected(long timeoutMs) throws InterruptedException {
    long endMs = Timing.nowMs() + timeoutMs;
    while (status.state() != WorkerStatus.State.CONNECTED) {
      long leftMs = endMs - Timing.nowMs();
      if (ended || leftMs <= 0) {
        return false;
      }
      wait(leftMs);
    }
    return true;
  }

  synchronized void stop(long limitMs) {
    stopByMs = Math.min(stopByMs, Timing.nowMs() + limitMs);
    wake();
  }

  /** Stops at once. The worker ends with an error, unless it was stopping already. */
  synchronized void abandon(String reason) {
    if (!isStopping()) {
      abandonedFor = reason;
    }
    stop(0);
  }

  void throwIfAbandoned() {
    Checks.require(abandonedFor == null, ErrorCode.CLOSED, "%s", abandonedFor);
  }

  boolean isStopping() {
    return stopByMs != Long.MAX_VALUE;
  }

  boolean isStopOverdue() {
    return Timing.nowMs() >= stopByMs;
  }

  /** Ends the present or the next {@link #pause}. */
  void wake() {
    wakeUps.release();
  }

  /** For the worker's own thread. */
  void pause(long timeMs) throws InterruptedException {
    wakeUps.tryAcquire(Math.min(timeMs, stopByMs - Timing.nowMs()), TimeUnit.MILLISECONDS);
  }

  private synchronized void change(WorkerStatus next) {
    if (next.equals(status)) {
      return;
    }
    status = next;
    notifyAll();
    told =
        told.thenRunAsync(() -> listener.accept(next), Threads.POOL)
            .exceptionally(
                thrown -> {
                  LogLines.write(Level.WARNING, "A status listener has failed", thrown);
                  return null;
                });
  }
}
