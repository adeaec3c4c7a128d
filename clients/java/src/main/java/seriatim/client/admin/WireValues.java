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
    require(!time.isNegative() && time.compareTo(Duration.ofMillis(MILLIS_MAX)) <= 0, time);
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
    require(!time.isBefore(Instant.EPOCH) && time.isBefore(Instant.ofEpochMilli(MILLIS_MAX)), time);
    return time.toEpochMilli();
  }

  static int intMillis(Duration time) {
    long millis = millis(time);
    require(millis <= Integer.MAX_VALUE, time);
    return (int) millis;
  }

  /** A lone surrogate would become "?", and so name another group. */
  static String text(String text) {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw new SeriatimException(ErrorCode.INVALID_ARGUMENT, "a text has a lone surrogate");
    }
    return text;
  }

  static List<String> texts(List<String> texts) {
    return list(texts, WireValues::text);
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

  private static void requireZeroOrAtLeast(Duration time, long leastMs) {
    if (!time.isZero() && time.toMillis() < leastMs) {
      throw new SeriatimException(
          ErrorCode.INVALID_ARGUMENT, time + " is below " + leastMs + " ms: check its unit");
    }
  }

  private static void require(boolean inRange, Object value) {
    if (!inRange) {
      throw new SeriatimException(ErrorCode.INVALID_ARGUMENT, value + " is out of range");
    }
  }
}
