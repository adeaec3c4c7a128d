package seriatim.client;

import java.time.Duration;
import java.util.Objects;

/**
 * A handler throws this to get its message again after a delay. The group waits, and no failure
 * counts. It also counts as the cause of another exception.
 */
public class PostponeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Duration delay;

  /** Takes a delay of 1 ms to a day, and the reason that operators see. Other delays are cut. */
  public PostponeException(Duration delay, String reason) {
    super(reason);
    this.delay = Objects.requireNonNull(delay, "delay");
  }

  /** Returns how long the group waits. */
  public Duration delay() {
    return delay;
  }
}
