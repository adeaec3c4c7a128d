package seriatim.client;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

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

  /** Unlike a monitor, it lets a waiting virtual thread leave its carrier. */
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition freed = lock.newCondition();

  SendBuffer(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  void requireSpace(PendingSend send) {
    lock.lock();
    try {
      boolean fits = heldBytes + admittedBytes - completedBytes + cost(send) <= bytesMax;
      boolean waits = send.caller.kind() == Caller.Kind.WAITING || send.isCall();
      Checks.require(
          waits ? heldBytes <= bytesMax : fits,
          ErrorCode.BUFFER_FULL,
          "the buffer is full: wait for earlier sends, resume halted groups, or raise bufferBytesMax");
      // An interrupted thread can't wait, so nothing else would stop its loop.
      if (!fits && Thread.currentThread().isInterrupted()) {
        throw WireErrors.interrupted(false);
      }
    } finally {
      lock.unlock();
    }
  }

  void admit(PendingSend send) {
    lock.lock();
    try {
      admittedBytes += cost(send);
      send.admittedBytes = admittedBytes;
    } finally {
      lock.unlock();
    }
  }

  /** A send that is larger than the buffer waits until it is alone. */
  void awaitSpace(PendingSend send) {
    // A callback can't wait for other futures to complete, because its own thread completes them.
    boolean inCallback = Completions.isInCallback();
    lock.lock();
    try {
      long space = Math.max(bytesMax - heldBytes, cost(send));
      while (send.admittedBytes - (inCallback ? settledBytes : completedBytes) > space) {
        if (!freed.await(send.caller.deadlineMs() - Timing.nowMs(), TimeUnit.MILLISECONDS)) {
          return;
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
  }

  void settled(PendingSend send) {
    lock.lock();
    try {
      settledBytes += cost(send);
      freed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void completed(PendingSend send) {
    lock.lock();
    try {
      completedBytes += cost(send);
      freed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** A negative number gives bytes back. */
  void hold(long bytes) {
    lock.lock();
    try {
      heldBytes += bytes;
    } finally {
      lock.unlock();
    }
  }

  private static long cost(PendingSend send) {
    return send.bytes + OVERHEAD_BYTES * send.messages.size();
  }
}
