package seriatim.client;

/**
 * Counts the memory of a producer. A waiting send enters the buffer at once, and its caller then
 * blocks until the buffer would have had space. So the waiting can't change the order of sends, and
 * the buffer exceeds its limit by at most one send for each blocked thread.
 */
final class SendBuffer {
  /** What counts for the objects of a message, and for a halted group. */
  static final long OVERHEAD_BYTES = 256;

  private final long bytesMax;

  // These sums only grow. A send is admitted, then settled by a node or a timeout, then completed.
  private long admittedBytes;
  private long settledBytes;
  private long completedBytes;

  /** For halted groups, and for runs that go on after their sends have timed out. */
  private long heldBytes;

  private int waiters;

  SendBuffer(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  synchronized void requireSpace(PendingSend send, boolean waits) {
    long needed = waits ? 0 : admittedBytes - completedBytes + cost(send);
    Checks.require(
        heldBytes + needed <= bytesMax,
        ErrorCode.BUFFER_FULL,
        "the buffer is full: wait for earlier sends, resume halted groups, or raise bufferBytesMax");
  }

  synchronized void admit(PendingSend send) {
    admittedBytes += cost(send);
    send.ticket = admittedBytes;
  }

  /** A send that is larger than the buffer waits until it is alone. */
  synchronized void awaitSpace(PendingSend send, long limitMs) {
    long space = Math.max(bytesMax - heldBytes, cost(send));
    if (send.ticket - completedBytes <= space) {
      return;
    }
    // A callback can't wait for other futures to complete, because its own thread completes them.
    boolean inCallback = Completions.isInCallback();
    long endMs = Timing.nowMs() + limitMs;
    waiters++;
    try {
      while (send.ticket - (inCallback ? settledBytes : completedBytes) > space) {
        long leftMs = endMs - Timing.nowMs();
        if (leftMs <= 0) {
          return;
        }
        wait(leftMs);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      waiters--;
    }
  }

  synchronized void settled(PendingSend send) {
    settledBytes += cost(send);
    if (waiters > 0) {
      notifyAll();
    }
  }

  synchronized void completed(PendingSend send) {
    completedBytes += cost(send);
    if (waiters > 0) {
      notifyAll();
    }
  }

  /** A negative number gives bytes back. */
  synchronized void hold(long bytes) {
    heldBytes += bytes;
  }

  private static long cost(PendingSend send) {
    return send.bytes + OVERHEAD_BYTES * send.messages.size();
  }
}
