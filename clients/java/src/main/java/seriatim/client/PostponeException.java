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
  private final boolean keepFailures;
  private boolean whole;

  /** Takes a delay of 1 ms to a day, and the reason that operators see. Other delays are cut. */
  public PostponeException(Duration delay, String reason) {
    this(delay, reason, false);
  }

  /**
   * With {@code keepFailures}, the broker does not forget the message's earlier failures. Set it if
   * the handler has not tried, for example behind a circuit breaker. A node of an earlier release
   * forgets them anyway, and the worker then warns once.
   */
  public PostponeException(Duration delay, String reason, boolean keepFailures) {
    super(reason);
    this.delay = Objects.requireNonNull(delay, "delay");
    this.keepFailures = keepFailures;
  }

  /**
   * Lets a step of several messages wait as a whole, and returns this exception. Otherwise its
   * messages come again at once, one by one. A node of an earlier release ignores this, and the
   * worker then warns once.
   */
  public PostponeException whole() {
    whole = true;
    return this;
  }

  boolean isWhole() {
    return whole;
  }

  /** Returns how long the group waits. */
  public Duration delay() {
    return delay;
  }

  /** Tells whether the message's failures stay as they are. */
  public boolean keepsFailures() {
    return keepFailures;
  }
}
