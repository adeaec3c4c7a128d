package seriatim.client;

import java.time.Duration;
import java.time.Instant;
import seriatim.proto.v1.Message;
import seriatim.proto.v1.TimerChange;

/** Creates the timer changes of sends and steps. The node checks their limits. */
final class TimerChanges {
  static final int NAME_BYTES_MAX = 128;

  private static final Duration DELAY_MAX = Duration.ofMillis(Checks.NUMBER_MAX);
  private static final Instant DUE_MAX = Instant.ofEpochMilli(Checks.NUMBER_MAX);

  private TimerChanges() {}

  /** A negative delay counts as none. */
  static TimerChange after(String name, Duration delay, Message message) {
    Checks.require(
        delay.compareTo(DELAY_MAX) <= 0,
        ErrorCode.INVALID_TIMER,
        "the delay %s of a timer exceeds 3,660 days",
        delay);
    return named(name)
        .setAfterMs(delay.isNegative() ? 0 : delay.toMillis())
        .setMessage(message)
        .build();
  }

  static TimerChange at(String name, Instant due, Message message) {
    Checks.require(
        due.isAfter(Instant.EPOCH) && due.isBefore(DUE_MAX),
        ErrorCode.INVALID_TIMER,
        "the time %s is out of range",
        due);
    return named(name).setAtMs(due.toEpochMilli()).setMessage(message).build();
  }

  static TimerChange cancel(String name) {
    return named(name).setCancel(true).build();
  }

  static void requireName(String name) {
    Checks.require(
        Checks.isName(name, NAME_BYTES_MAX),
        ErrorCode.INVALID_TIMER,
        "a timer's name is 1 to 128 bytes of UTF-8");
  }

  private static TimerChange.Builder named(String name) {
    requireName(name);
    return TimerChange.newBuilder().setName(name);
  }
}
