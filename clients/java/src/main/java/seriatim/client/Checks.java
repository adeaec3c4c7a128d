package seriatim.client;

import com.google.protobuf.ByteString;
import java.time.Duration;

/** Checks the arguments of the public methods. */
final class Checks {
  /** The protocol's numbers end here. */
  static final long NUMBER_MAX = (1L << 53) - 1;

  private Checks() {}

  static void require(boolean condition, ErrorCode code, String format, Object... values) {
    if (!condition) {
      throw new SeriatimException(code, format.formatted(values));
    }
  }

  static void requireArgument(boolean condition, String format, Object... values) {
    require(condition, ErrorCode.INVALID_ARGUMENT, format, values);
  }

  /** Converts a time limit. */
  static int millis(Duration time) {
    requireArgument(
        !time.isNegative() && time.toDays() < 24 && time.toMillis() > 0,
        "%s is not 1 ms to 24 days",
        time);
    return (int) time.toMillis();
  }

  /** Returns the name of a topic, a subscription or a group. The node checks the rest. */
  static String name(String what, String text) {
    requireArgument(text != null && !text.isEmpty(), "the %s needs a name", what);
    requireArgument(isName(text, 256), "the name of the %s is too long, or no valid text", what);
    return text;
  }

  /** Refuses a lone surrogate too, which would become "?" and so merge two names. */
  static boolean isName(String text, int bytesMax) {
    long bytes = utf8Length(text);
    return bytes > 0 && bytes <= bytesMax;
  }

  static void requireWellFormed(String text) {
    require(utf8Length(text) >= 0, ErrorCode.INVALID_MESSAGE, "the text has a lone surrogate");
  }

  static ByteString utf8(String text) {
    requireWellFormed(text);
    return ByteString.copyFromUtf8(text);
  }

  /** Returns -1 if the text has a lone surrogate. */
  private static long utf8Length(String text) {
    long bytes = 0;
    int at = 0;
    while (at < text.length()) {
      int point = text.codePointAt(at);
      at += Character.charCount(point);
      if (point < 0x80) {
        bytes += 1;
      } else if (point < 0x800) {
        bytes += 2;
      } else if (point >= Character.MIN_SUPPLEMENTARY_CODE_POINT) {
        bytes += 4;
      } else if (Character.isSurrogate((char) point)) {
        return -1;
      } else {
        bytes += 3;
      }
    }
    return bytes;
  }
}
