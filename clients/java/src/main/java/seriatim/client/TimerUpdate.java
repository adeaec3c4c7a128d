package seriatim.client;

import static seriatim.client.SeriatimException.require;
import java.time.*;
import seriatim.proto.v1.TimerChange;

/** Sets, replaces or cancels a group's timer. Times are rounded up to milliseconds. */
public final class TimerUpdate {
  private static final Duration DELAY_MAX = Duration.ofDays(3_660);

  final TimerChange wire;

  private TimerUpdate(String name, TimerChange.Builder change) {
    require(Producer.isName(name, 128), "INVALID_TIMER", "a timer's name has 1 to 128 bytes of UTF-8");
    require(change.getMessage().getHeadersCount() <= 62, "INVALID_TIMER", "a timer's message has at most 62 headers");
    wire = change.setName(name).build();
  }

  /** Lets the broker append the message to the group after this delay. */
  public static TimerUpdate after(String name, Duration delay, Message message) {
    require(!delay.isNegative() && delay.compareTo(DELAY_MAX) <= 0, "INVALID_TIMER", "%s is not 0 to 3,660 days",
        delay);
    return new TimerUpdate(name, sending(message).setAfterMs(delay.plusNanos(999_999).toMillis()));
  }

  /** Lets the broker append the message to the group at this time, or at once if that is over. */
  public static TimerUpdate at(String name, Instant due, Message message) {
    require(due.getEpochSecond() >= 1_000_000_000 && !due.isAfter(Instant.now().plus(DELAY_MAX)), "INVALID_TIMER",
        "%s must be after 2001, and at most 3,660 days ahead", due);
    return new TimerUpdate(name, sending(message).setAtMs(due.plusNanos(999_999).toEpochMilli()));
  }

  /** Removes the timer, if the group has it. */
  public static TimerUpdate cancel(String name) {
    return new TimerUpdate(name, TimerChange.newBuilder().setCancel(true));
  }

  private static TimerChange.Builder sending(Message message) {
    return TimerChange.newBuilder().setMessage(Producer.encode("", message, 16 << 10));
  }
}
