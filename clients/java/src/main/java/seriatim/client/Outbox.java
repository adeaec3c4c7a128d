package seriatim.client;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import seriatim.proto.v1.TaskProgress;
import seriatim.proto.v1.TaskResult;
import seriatim.proto.v1.WorkRequest;
import seriatim.proto.v1.WorkSlots;

/** What a worker has to say on one stream. One thread at a time sends all that has gathered. */
final class Outbox {
  /** A request can have 8 MiB. Only the effects of one step can exceed this size. */
  private static final int REQUEST_BYTES_TARGET = 1 << 20;

  private static final int REQUEST_RESULTS_MAX = 1_024;

  private final Consumer<WorkRequest> stream;
  private final boolean takesAhead;
  private final Queue<TaskResult> results = new ArrayDeque<>();

  /** The rest of the next request. Null if only results make one necessary. */
  private WorkRequest.Builder next;

  private int slots;
  private int toldSlots;
  private boolean writing;

  /** Null until {@link #end}. */
  private Runnable halfClose;

  private volatile boolean hasStatus;

  /** The header of the stream tells these slots. */
  Outbox(Consumer<WorkRequest> stream, int slots, boolean takesAhead) {
    this.takesAhead = takesAhead;
    this.stream = stream;
    this.slots = slots;
    this.toldSlots = slots;
  }

  /** Tells whether the first status has come. Some fields need it: see work.proto. */
  boolean hasStatus() {
    return hasStatus;
  }

  synchronized int toldSlots() {
    return toldSlots;
  }

  synchronized void statusReceived(boolean givesStepsAhead) {
    if (hasStatus) {
      return;
    }
    hasStatus = true;
    next().setTakesAhead(takesAhead).setTakesStepsAhead(takesAhead && givesStepsAhead);
    setSlots(slots);
  }

  synchronized void setSlots(int count) {
    slots = count;
    if (hasStatus && slots != toldSlots) {
      next().setSlots(WorkSlots.newBuilder().setSlots(slots));
      toldSlots = slots;
    }
  }

  /** Returns false if the result will leave together with earlier ones. */
  synchronized boolean add(TaskResult result) {
    results.add(result);
    return results.size() == 1 && !writing;
  }

  synchronized void answerHeartbeat(List<TaskProgress> progress) {
    next().clearProgress().addAllProgress(progress);
  }

  synchronized void stop() {
    next().setStop(true);
  }

  /** Sends what has gathered, and then runs the action. Nothing is sent after it. */
  void end(Runnable action) {
    synchronized (this) {
      halfClose = action;
    }
    flush();
  }

  /** Returns how many things wait for {@link #flush}. */
  synchronized int size() {
    return results.size() + (next == null ? 0 : 1);
  }

  /** Returns at once if another thread writes. That thread then sends the rest too. */
  void flush() {
    for (WorkRequest request = take(false); request != null; request = take(true)) {
      stream.accept(request);
    }
  }

  private synchronized WorkRequest take(boolean isWriter) {
    if (writing && !isWriter) {
      return null;
    }
    if (size() == 0 && halfClose != null) {
      writing = true; // For good, so that no other thread becomes the writer.
      halfClose.run();
      return null;
    }
    writing = size() > 0;
    if (!writing) {
      return null;
    }
    WorkRequest.Builder request = next();
    next = null;
    long bytes = 0;
    while (!results.isEmpty() && request.getResultsCount() < REQUEST_RESULTS_MAX) {
      bytes += results.element().getSerializedSize();
      if (bytes > REQUEST_BYTES_TARGET && request.getResultsCount() > 0) {
        break;
      }
      request.addResults(results.remove());
    }
    return request.build();
  }

  private WorkRequest.Builder next() {
    if (next == null) {
      next = WorkRequest.newBuilder();
    }
    return next;
  }
}
