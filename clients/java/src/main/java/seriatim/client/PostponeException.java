package seriatim.client;

import java.time.Duration;

/** A handler throws this to get its message again later. Its group waits, and no failure counts. */
public class PostponeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  final int delayMs;

  /** Takes a delay of up to a day, and the reason that operators see. */
  public PostponeException(Duration delay, String reason) {
    super(reason == null ? "" : reason);
    SeriatimException.require(!delay.isNegative() && delay.compareTo(Duration.ofDays(1)) <= 0, "INVALID_ARGUMENT",
        "postpone for 0 to 24 hours, not for %s", delay);
    delayMs = (int) Math.max(1, delay.toMillis());
  }
}
