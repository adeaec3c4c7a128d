package seriatim.client;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The place of a message in its group. Its text, such as {@code 5:17}, can serve as an event id.
 *
 * @param routeEpoch tells the lives of a group apart, or is 0 if it is not known
 * @param sequence the message's sequence
 */
public record GroupPosition(long routeEpoch, long sequence) {
  private static final Pattern TEXT = Pattern.compile("(\\d{1,16}):(\\d{1,16})");

  /** Refuses numbers that no message can have. */
  public GroupPosition {
    Checks.requireArgument(
        Math.min(routeEpoch, sequence) >= 0 && Math.max(routeEpoch, sequence) <= Checks.NUMBER_MAX,
        "the position %d:%d is out of range",
        routeEpoch,
        sequence);
  }

  /** Reads what {@link #toString} gives, or throws {@link ErrorCode#INVALID_ARGUMENT}. */
  public static GroupPosition parse(String text) {
    Matcher parts = TEXT.matcher(text);
    Checks.requireArgument(parts.matches(), "\"%.50s\" is no position such as 5:17", text);
    return new GroupPosition(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)));
  }

  @Override
  public String toString() {
    return routeEpoch + ":" + sequence;
  }
}
