package seriatim.client;

import java.time.Duration;
import java.util.Objects;

/**
 * A handler throws this to get its message again after a delay. The group waits, and the message's
 * failures stay as they are. It also counts as the cause of another exception.
 */
public class PostponeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private static final Duration DELAY_MAX = Duration.ofDays(1);

  private final Duration delay;
  private final boolean keepFailures;
  private boolean whole = true;

  /**
   * Takes the delay, and the reason that operators see. A delay that has passed counts as 1 ms.
   *
   * @throws SeriatimException with {@link ErrorCode#INVALID_ARGUMENT} for more than a day
   */
  public PostponeException(Duration delay, String reason) {
    this(delay, reason, true);
  }

  /**
   * Without {@code keepFailures}, the broker forgets the message's earlier failures. Use that if
   * the handler has made progress, or waits for a full batch: a message with failures comes alone.
   */
  public PostponeException(Duration delay, String reason, boolean keepFailures) {
    super(reason);
    Checks.requireArgument(
        Objects.requireNonNull(delay, "delay").compareTo(DELAY_MAX) <= 0,
        "the delay %s of a postponement exceeds a day",
        delay);
    this.delay = delay;
    this.keepFailures = keepFailures;
  }

  /** Lets a task of several messages wait as a whole, which is the default. */
  public PostponeException whole() {
    return whole(true);
  }

  /**
   * With false, the messages of a step come again at once, one by one.
   *
   * @return this exception
   */
  public PostponeException whole(boolean value) {
    whole = value;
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
