package seriatim.client;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;

/** Completes futures in order. If a user's callback blocks the thread, another one takes over. */
final class Completions {
  private static final ThreadLocal<Boolean> IN_CALLBACK = ThreadLocal.withInitial(() -> false);
  private static final Future<?> DONE = CompletableFuture.completedFuture(null);

  private record Entry(Future<?> future, Runnable complete) {}

  private final ExecutorService pool = Threads.newPool("seriatim-callback");
  private final Queue<Entry> queue = new ArrayDeque<>();

  /** Only the thread that runs the current entry may take the next one. */
  private Entry current;

  private Entry currentAtLastTick;

  static boolean isInCallback() {
    return IN_CALLBACK.get();
  }

  /** Runs an action after all earlier futures are done. */
  void add(Runnable action) {
    add(DONE, action);
  }

  synchronized void add(Future<?> future, Runnable complete) {
    queue.add(new Entry(future, complete));
    if (current == null) {
      handOver();
    }
  }

  /** Replaces a thread that has been in one callback since the last tick. Tells if all is done. */
  synchronized boolean tick() {
    if (current != null && current == currentAtLastTick && current.future().isDone()) {
      handOver();
    }
    currentAtLastTick = current;
    return current == null;
  }

  private void handOver() {
    Entry first = after(current);
    if (first != null) {
      pool.execute(() -> runFrom(first));
    }
  }

  private void runFrom(Entry first) {
    IN_CALLBACK.set(true);
    for (Entry entry = first; entry != null; entry = after(entry)) {
      Thread.interrupted(); // A callback must not interrupt the next one.
      entry.complete().run();
    }
  }

  private synchronized Entry after(Entry done) {
    if (done != current) {
      return null; // Another thread has taken over.
    }
    current = queue.poll();
    return current;
  }
}
