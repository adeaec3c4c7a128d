package seriatim.client;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The library's daemon threads. They start on demand, and end when they are idle. */
final class Threads {
  /** Some hosts wait for all threads of a program, also for daemons. */
  private static final long IDLE_SECONDS = 1;

  /** For work that may block. */
  static final ExecutorService POOL = newPool("seriatim-io");

  private static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(1, factory("seriatim-timer"));

  static {
    TIMER.setRemoveOnCancelPolicy(true);
    TIMER.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
    TIMER.allowCoreThreadTimeOut(true);
  }

  private Threads() {}

  static ExecutorService newPool(String name) {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        IDLE_SECONDS,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        factory(name));
  }

  /** Runs an action later. The action may block. */
  static Future<?> after(long delayMs, Runnable action) {
    return TIMER.schedule(() -> POOL.execute(action), delayMs, TimeUnit.MILLISECONDS);
  }

  /** Repeats an action, which must not block. */
  static Future<?> repeat(long firstDelayMs, long delayMs, Runnable action) {
    return TIMER.scheduleWithFixedDelay(action, firstDelayMs, delayMs, TimeUnit.MILLISECONDS);
  }

  private static ThreadFactory factory(String name) {
    var count = new AtomicInteger();
    return work -> {
      var thread = new Thread(work, name + "-" + count.incrementAndGet());
      thread.setDaemon(true);
      return thread;
    };
  }
}
