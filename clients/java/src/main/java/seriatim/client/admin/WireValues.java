package seriatim.client.admin;

import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import seriatim.client.ErrorCode;
import seriatim.client.Message;
import seriatim.client.SeriatimException;

/** Converts between the values of the protocol and those of the API. */
final class WireValues {
  static final long MILLIS_MAX = (1L << 53) - 1;

  private WireValues() {}

  /** Rounds up, because 0 often means "for ever". */
  static long millis(Duration time) {
    requireInRange(!time.isNegative() && time.compareTo(Duration.ofMillis(MILLIS_MAX)) <= 0, time);
    requireZeroOrAtLeast(time, 1);
    return time.plusNanos(999_999).toMillis();
  }

  static long millisOrForever(Duration time) {
    return time.compareTo(Duration.ofMillis(MILLIS_MAX)) > 0 ? MILLIS_MAX : millis(time);
  }

  static long retentionMillis(Duration time) {
    long millis = millis(time);
    requireZeroOrAtLeast(time, 1_000);
    return millis;
  }

  static long millis(Instant time) {
    requireInRange(
        !time.isBefore(Instant.EPOCH) && time.isBefore(Instant.ofEpochMilli(MILLIS_MAX)), time);
    return time.toEpochMilli();
  }

  static int intMillis(Duration time) {
    long millis = millis(time);
    requireInRange(millis <= Integer.MAX_VALUE, time);
    return (int) millis;
  }

  static int number(int number) {
    requireInRange(number >= 0, number);
    return number;
  }

  static long number(long number) {
    requireInRange(number >= 0 && number <= MILLIS_MAX, number);
    return number;
  }

  /** A lone surrogate would become "?", and so name another group. */
  static String text(String text) {
    require(text != null, "a text is null");
    require(StandardCharsets.UTF_8.newEncoder().canEncode(text), "a text has a lone surrogate");
    return text;
  }

  /** A node would take an empty name for "all". */
  static String name(String name) {
    require(!text(name).isEmpty(), "a name is empty");
    return name;
  }

  static Optional<Instant> instant(long millis) {
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  static <W, T> Optional<T> optional(boolean present, W wire, Function<W, T> convert) {
    return present ? Optional.of(convert.apply(wire)) : Optional.empty();
  }

  static <W, T> List<T> list(List<W> wires, Function<W, T> convert) {
    return wires.stream().map(convert).toList();
  }

  static seriatim.proto.v1.Message message(Message message) {
    return seriatim.proto.v1.Message.newBuilder()
        .setKey(message.key())
        .setValue(message.value())
        .addAllHeaders(message.headers())
        .build();
  }

  static String describe(String name, MessageOrBuilder wire) {
    return name + "[" + TextFormat.shortDebugString(wire) + "]";
  }

  static void require(boolean condition, String problem) {
    if (!condition) {
      throw new SeriatimException(ErrorCode.INVALID_ARGUMENT, problem);
    }
  }

  private static void requireZeroOrAtLeast(Duration time, long leastMs) {
    require(
        time.isZero() || time.toMillis() >= leastMs,
        time + " is below " + leastMs + " ms: check its unit");
  }

  private static void requireInRange(boolean inRange, Object value) {
    require(inRange, value + " is out of range");
  }
}
