package seriatim.client;

import java.util.concurrent.ThreadLocalRandom;

/** The monotonic clock, and the pauses between attempts. */
final class Timing {
  private static final long ORIGIN_NANOS = System.nanoTime();
  private static final long PAUSE_MS_MIN = 50;
  private static final long PAUSE_MS_MAX = 1_000;

  private Timing() {}

  /** Never negative. */
  static long nowMs() {
    return (System.nanoTime() - ORIGIN_NANOS) / 1_000_000;
  }

  /** Doubles with each earlier failure, and has jitter. */
  static long pauseMs(int failures, SeriatimException error) {
    long bound = Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN << Math.min(failures, 10));
    return error.retryAfterMs + ThreadLocalRandom.current().nextLong(bound / 2, bound);
  }
}
