package seriatim.client;

import java.lang.System.Logger.Level;
import java.util.function.Supplier;
import seriatim.client.internal.LogLines;

/** Writes warnings of one kind, and leaves most of them out while they come in great numbers. */
final class Log {
  private static final long WINDOW_MS = 10_000;
  private static final int WINDOW_LINES_MAX = 10;

  private long windowEndMs;
  private int lines;
  private long omitted;

  void warn(Supplier<String> text) {
    if (admit()) {
      LogLines.write(Level.WARNING, text.get());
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
      LogLines.write(Level.WARNING, count + " similar warnings were left out");
    }
  }
}
