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
    long omittedBefore;
    synchronized (this) {
      if (Timing.nowMs() >= windowEndMs) {
        windowEndMs = Timing.nowMs() + WINDOW_MS;
        lines = 0;
      }
      if (++lines > WINDOW_LINES_MAX) {
        omitted++;
        return;
      }
      omittedBefore = omitted;
      omitted = 0;
    }
    String note = omittedBefore == 0 ? "" : " (" + omittedBefore + " similar lines were left out)";
    LOGGER.log(Level.WARNING, text.get() + note);
  }
}
