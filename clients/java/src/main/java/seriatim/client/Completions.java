package seriatim.client;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.util.*;
import java.util.concurrent.*;

/** Completes futures in order. If a user's callback blocks the thread, another one takes over. */
final class Completions {
  private record Entry(Future<?> future, Runnable complete) {}

  final ExecutorService pool = daemonPool();
  private final Queue<Entry> queue = new ArrayDeque<>();
  /** Only the thread that runs the current entry may take the next one. */
  private Entry current, currentAtLastTick;

  synchronized void add(Future<?> future, Runnable complete) {
    queue.add(new Entry(future, complete));
    if (current == null) handOver();
  }

  /** Replaces a thread that has been in one callback since the last tick. Tells if all is done. */
  synchronized boolean tick() {
    if (current != null && current == currentAtLastTick && current.future.isDone()) handOver();
    currentAtLastTick = current;
    return current == null;
  }

  private void handOver() {
    Entry first = after(current);
    pool.execute(() -> { for (Entry entry = first; entry != null; entry = after(entry)) entry.complete.run(); });
  }

  private synchronized Entry after(Entry done) {
    if (done != current) return null; // Another thread has taken over.
    current = queue.poll();
    return current;
  }

  static ExecutorService daemonPool() {
    return Executors.newCachedThreadPool(new ThreadFactoryBuilder().setNameFormat("seriatim").setDaemon(true).build());
  }
}
