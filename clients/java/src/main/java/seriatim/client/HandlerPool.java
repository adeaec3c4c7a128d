package seriatim.client;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import seriatim.proto.v1.TaskResult;
import seriatim.proto.v1.WorkRequest;
import seriatim.proto.v1.WorkResponse;

/**
 * Runs the deliveries of a worker, over all its streams.
 *
 * <p>A <i>runner</i> is a thread that takes one delivery after the other. If it leaves work behind,
 * it wakes one more runner, unless one is waking already. So quick handlers need few threads, and a
 * blocked handler delays nobody. Unsent results count as work: the runner that finds no delivery
 * sends them, all in one request.
 */
final class HandlerPool {
  /** With this many results, the node can already prepare the next tasks. */
  private static final int RESULTS_GATHERED_MAX = 128;

  private final WorkerSettings settings;
  private final BooleanSupplier isStopping;
  private final ExecutorService threads = Threads.newPool("seriatim-handler");
  private final Log log = new Log();
  private final Log stuckLog = new Log();

  /** The deliveries of the current stream that have no result, by their ids. */
  private final Map<Long, Delivery> unanswered = new HashMap<>();

  /** The deliveries that are ready or run, by their order keys, also those of ended streams. */
  private final Map<Object, Delivery> admitted = new HashMap<>();

  /** These deliveries lack only a thread. */
  private final Queue<Delivery> ready = new ArrayDeque<>();

  /** These deliveries lack a slot, or an earlier handler of their group still runs. */
  private final Queue<Delivery> blocked = new ArrayDeque<>();

  /** Null between two streams. */
  private Outbox outbox;

  /** The handlers of ended streams that still run. */
  private int leftOver;

  private boolean waking;

  /** A batch worker has got the task of a step. Only a node of 0.2.0 sends one. */
  volatile boolean hasMetSteps;

  /** When the user's executor took the runner that is waking. */
  private volatile long submittedMs = Long.MAX_VALUE;

  HandlerPool(WorkerSettings settings, BooleanSupplier isStopping) {
    this.settings = settings;
    this.isStopping = isStopping;
  }

  synchronized Outbox beginStream(Consumer<WorkRequest> stream) {
    outbox = new Outbox(stream, settings.concurrency() - leftOver, !settings.isBatch());
    return outbox;
  }

  /** Cancels the stream's handlers, and drops the deliveries that have not started. */
  synchronized void endStream() {
    outbox = null;
    cancel(unanswered.values(), "its stream has ended");
    unanswered.clear();
    ready.forEach(delivery -> admitted.remove(delivery.orderKey));
    ready.clear();
    blocked.clear();
    leftOver = admitted.size();
  }

  void accept(Outbox from, WorkResponse response) {
    long now = Timing.nowMs();
    synchronized (this) {
      if (from != outbox) {
        return;
      }
      for (seriatim.proto.v1.Task wire : response.getTasksList()) {
        var delivery = new Delivery(wire, settings, outbox, now);
        if (settings.isBatch() && wire.getCanPark()) {
          hasMetSteps = true;
          outbox.add(delivery.notStarted());
          continue;
        }
        unanswered.put(wire.getId(), delivery);
        if (!admit(delivery)) {
          blocked.add(delivery);
        }
      }
      for (long id : response.getLostTasksList()) {
        lose(id, response.getCancelledTasksList().contains(id));
      }
    }
    wakeIfReady();
  }

  /** Adds the progress under this lock, so that it can't follow the result of its task. */
  synchronized void answerHeartbeat(Outbox from) {
    if (from != outbox) {
      return;
    }
    outbox.answerHeartbeat(
        unanswered.values().stream()
            .filter(delivery -> delivery.thread != null && delivery.isAhead())
            .map(Delivery::progress)
            .toList());
  }

  /**
   * Gives back what has waited too long, and tries an executor again that has refused or dropped a
   * runner.
   */
  void tick() {
    synchronized (this) {
      long limitMs = Timing.nowMs() - settings.startWaitMs();
      if (waking && submittedMs <= limitMs) {
        waking = false;
      }
      if (outbox.hasStatus()) {
        Stream.concat(blocked.stream(), ready.stream())
            .filter(delivery -> delivery.arrivedMs <= limitMs)
            .toList()
            .forEach(this::giveBack);
      }
    }
    wakeIfReady();
  }

  /** Tells whether the current stream waits for a handler on the calling thread. */
  synchronized boolean isInHandler() {
    return unanswered.values().stream()
        .anyMatch(delivery -> delivery.thread == Thread.currentThread());
  }

  /** Tells whether a handler has called {@code System.exit}, which waits for the shutdown hooks. */
  synchronized boolean isAnyExiting() {
    return unanswered.values().stream()
        .filter(delivery -> delivery.thread != null)
        .flatMap(delivery -> Stream.of(delivery.thread.getStackTrace()))
        .anyMatch(
            frame ->
                frame.getClassName().equals(Runtime.class.getName())
                    && frame.getMethodName().equals("exit"));
  }

  boolean isExecutorShutDown() {
    return settings.isExecutorShutDown();
  }

  /** Running handlers go on. */
  void close() {
    threads.shutdown();
  }

  private boolean admit(Delivery delivery) {
    if (admitted.size() >= settings.concurrency() || overlaps(delivery)) {
      return false;
    }
    admitted.put(delivery.orderKey, delivery);
    ready.add(delivery);
    return true;
  }

  private boolean overlaps(Delivery delivery) {
    if (!settings.isBatch()) {
      return admitted.containsKey(delivery.orderKey);
    }
    return admitted.values().stream()
        .anyMatch(other -> !Collections.disjoint(other.batchKeys, delivery.batchKeys));
  }

  private void release(Delivery delivery) {
    admitted.remove(delivery.orderKey);
    for (int left = blocked.size(); left > 0; left--) {
      Delivery next = blocked.remove();
      if (!admit(next)) {
        blocked.add(next);
      }
    }
  }

  private void lose(long id, boolean isMessageCancelled) {
    Delivery delivery = unanswered.get(id);
    if (delivery == null) {
      return;
    }
    delivery.isMessageCancelled |= isMessageCancelled;
    cancel(
        List.of(delivery),
        delivery.hasReachedTimeLimit() ? "it has reached its time limit" : "its lease is lost");
    if (delivery.thread == null) {
      giveBack(delivery);
    }
  }

  /** A logger may block, so it runs on another thread. */
  private void cancel(Collection<Delivery> deliveries, String why) {
    List<Delivery> running =
        deliveries.stream().filter(one -> one.thread != null && !one.isCancelled()).toList();
    deliveries.forEach(Delivery::cancel);
    if (running.isEmpty()) {
      return;
    }
    try {
      Threads.POOL.execute(() -> warnOfCancelled(running, why));
    } catch (OutOfMemoryError ignored) {
      // Without a thread for the warnings, the worker must still go on.
    }
  }

  private void warnOfCancelled(List<Delivery> deliveries, String why) {
    deliveries.stream()
        .filter(delivery -> !delivery.isMessageCancelled)
        .forEach(delivery -> log.warn(() -> delivery.describe() + " is cancelled: " + why));
    Threads.after(settings.stuckAfterMs(), () -> deliveries.forEach(this::warnIfRunning));
  }

  private void warnIfRunning(Delivery delivery) {
    synchronized (this) {
      if (delivery.thread == null) {
        return;
      }
    }
    stuckLog.warn(
        () ->
            delivery.describe()
                + " is cancelled, but its handler still runs and holds its slot and its group");
  }

  private void giveBack(Delivery delivery) {
    if (!blocked.remove(delivery) && ready.remove(delivery)) {
      release(delivery);
    }
    unanswered.remove(delivery.wire.getId());
    outbox.add(delivery.notStarted());
  }

  private void wakeIfReady() {
    synchronized (this) {
      if (waking || ready.isEmpty()) {
        return;
      }
      waking = true;
    }
    wake();
  }

  private void wake() {
    if (settings.executor() == null) {
      execute(threads, this::run);
      return;
    }
    submittedMs = Long.MAX_VALUE;
    // A user's executor may block, or run the handler on the calling thread.
    execute(
        threads,
        () -> {
          execute(settings.executor(), this::run);
          submittedMs = Timing.nowMs();
        });
  }

  private void execute(Executor executor, Runnable runner) {
    try {
      executor.execute(runner);
    } catch (RuntimeException | OutOfMemoryError refusal) {
      synchronized (this) {
        waking = false;
      }
      if (!threads.isShutdown()) {
        log.warn(() -> "A task has to wait for a thread: " + refusal);
      }
    }
  }

  private void run() {
    Delivery delivery = next(null, null);
    while (delivery != null) {
      Outbox to = delivery.outbox;
      delivery = next(delivery, delivery.run(isStopping, step -> answerStep(to, step)));
    }
  }

  /** Another thread sends the result, so that those of the next steps can join it. */
  private void answerStep(Outbox to, TaskResult step) {
    synchronized (this) {
      if (to != outbox || !to.add(step)) {
        return;
      }
    }
    try {
      threads.execute(to::flush);
    } catch (RejectedExecutionException | OutOfMemoryError ignored) {
      // The end of the delivery sends it, or the next look of the stream.
    }
  }

  /** Takes the result of this thread's last delivery, if it had one, and returns its next one. */
  private Delivery next(Delivery last, TaskResult result) {
    // A user's executor gets its thread back after each delivery.
    boolean ownsThread = settings.executor() == null;
    Delivery next;
    Outbox toFlush;
    boolean wakes;
    synchronized (this) {
      if (last == null) {
        waking = false;
      } else {
        finish(last, result);
      }
      next = ownsThread || last == null ? ready.poll() : null;
      if (next != null) {
        next.thread = Thread.currentThread();
      }
      int unsent = outbox == null ? 0 : outbox.size();
      boolean flushes = next == null || !ownsThread || unsent >= RESULTS_GATHERED_MAX;
      toFlush = flushes && unsent > 0 ? outbox : null;
      wakes = !waking && (!ready.isEmpty() || unsent > 0 && !flushes);
      waking |= wakes;
    }
    if (wakes) {
      wake();
    }
    if (toFlush != null) {
      toFlush.flush();
    }
    return next;
  }

  private void finish(Delivery delivery, TaskResult result) {
    delivery.thread = null;
    // The interrupt must not reach the thread's next work.
    if (delivery.isCancelled() || settings.executor() == null) {
      Thread.interrupted();
    }
    release(delivery);
    if (delivery.outbox == outbox) {
      unanswered.remove(delivery.wire.getId());
      outbox.add(result);
      return;
    }
    // The id of an ended stream might mean another task on this one, so the result is dropped.
    leftOver--;
    if (outbox != null) {
      outbox.setSlots(settings.concurrency() - leftOver);
    }
  }
}
