package seriatim.client;

import java.lang.System.Logger.Level;
import java.util.function.Supplier;

/** Writes warnings of one kind, and leaves most of them out while they come in great numbers. */
final class Log {
  static final System.Logger LOGGER = System.getLogger("seriatim.client");

  private static final long WINDOW_MS = 10_000;
  private static final int WINDOW_LINES_MAX = 10;

  private long windowEndMs;
  private int lines;
  private long omitted;

  void warn(Supplier<String> text) {
    if (admit()) {
      LOGGER.log(Level.WARNING, text.get());
    }
  }

  private synchronized boolean admit() {
    long now = Timing.nowMs();
    if (now >= windowEndMs) {
      windowEndMs = now + WINDOW_MS;
      lines = 0;
    }
    if (++lines <= WINDOW_LINES_MAX) {
      return true;
    }
    if (omitted++ == 0) {
      Threads.after(windowEndMs - now, this::reportOmitted);
    }
    return false;
  }

  /** Says how many lines were left out, if any were. */
  void reportOmitted() {
    long count;
    synchronized (this) {
      count = omitted;
      omitted = 0;
    }
    if (count > 0) {
      LOGGER.log(Level.WARNING, count + " similar warnings were left out");
    }
  }
}
