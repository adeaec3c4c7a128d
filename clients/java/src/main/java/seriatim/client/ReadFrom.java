package seriatim.client;

import java.time.Instant;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import seriatim.proto.v1.FetchFrom;
import seriatim.proto.v1.FetchRequest;

/** Where a {@link MessageReader} begins. */
public final class ReadFrom {
  private static final Pattern POSITION =
      Pattern.compile("(p?)(\\d{1,16}):(\\d{1,16})(?::(\\d{1,16})(?::([0-9a-f]{1,32}))?)?");

  /** The fields of a request that say where it begins. */
  final FetchRequest fields;

  /** Empty for none. A node takes it in place of the fields. */
  final String position;

  private ReadFrom(FetchRequest.Builder fields) {
    this(fields.build(), "");
  }

  private ReadFrom(FetchRequest fields, String position) {
    this.fields = fields;
    this.position = position;
  }

  /** Begins at the first stored message. */
  public static ReadFrom earliest() {
    return new ReadFrom(from(FetchFrom.FETCH_FROM_EARLIEST));
  }

  /** Begins after the last message that is stored when the reader opens. */
  public static ReadFrom latest() {
    return new ReadFrom(from(FetchFrom.FETCH_FROM_LATEST));
  }

  /** Begins at the first message that the broker stored at this time or later. */
  public static ReadFrom time(Instant time) {
    Checks.requireArgument(
        time.isBefore(Instant.ofEpochMilli(Checks.NUMBER_MAX)),
        "the time %s is out of range",
        time);
    long timeMs = time.isBefore(Instant.EPOCH) ? 0 : time.toEpochMilli();
    return new ReadFrom(from(FetchFrom.FETCH_FROM_TIME).setTimeMs(timeMs));
  }

  /** Begins at an offset. The reader needs a partition. */
  public static ReadFrom offset(long offset) {
    return new ReadFrom(from(FetchFrom.FETCH_FROM_OFFSET).setOffset(checked(offset)));
  }

  /**
   * Continues at a {@link MessageReader#position}, or after the text of a {@link GroupPosition}.
   * The reader needs the group or the partition that the position is from.
   *
   * @throws SeriatimException with {@link ErrorCode#INVALID_ARGUMENT} if the text is no position
   */
  public static ReadFrom position(String text) {
    Matcher parts = POSITION.matcher(text);
    Checks.requireArgument(parts.matches(), "\"%.100s\" is no position of a reader", text);
    long place = checked(Long.parseLong(parts.group(2)));
    long passed = checked(Long.parseLong(parts.group(3)));
    if (parts.group(4) != null) {
      checked(Long.parseLong(parts.group(4)));
    }
    if (!parts.group(1).isEmpty()) {
      return new ReadFrom(offset(passed).fields, text);
    }
    ReadFrom start =
        place == 0 && passed == 0 ? earliest() : after(new GroupPosition(place, passed));
    return new ReadFrom(start.fields, text);
  }

  /**
   * Begins after a message. The reader needs a group, and no partition. Only {@link #position} lets
   * a reader notice every restore.
   */
  public static ReadFrom after(GroupPosition position) {
    return new ReadFrom(
        from(FetchFrom.FETCH_FROM_AFTER_SEQUENCE)
            .setAfterSequence(position.sequence())
            .setRouteEpoch(position.routeEpoch()));
  }

  /**
   * Begins with the newest messages, at most this many. The reader needs a group, and no partition.
   */
  public static ReadFrom last(long count) {
    return new ReadFrom(from(FetchFrom.FETCH_FROM_LAST_MESSAGES).setLastMessages(checked(count)));
  }

  /** Returns the last part of a node's position, or an empty text. */
  static String historyOf(String position) {
    Matcher parts = POSITION.matcher(position);
    return parts.matches() ? Objects.toString(parts.group(5), "") : "";
  }

  boolean is(FetchFrom kind) {
    return fields.getFrom() == kind;
  }

  /** Tells whether the read asks for what is stored, and so can't have missed a message. */
  boolean beginsAtStored() {
    return is(FetchFrom.FETCH_FROM_EARLIEST)
        || is(FetchFrom.FETCH_FROM_TIME)
        || is(FetchFrom.FETCH_FROM_AFTER_SEQUENCE) && fields.getAfterSequence() == 0
        || fields.getLastMessages() > 0;
  }

  boolean fitsPartition(int partition) {
    return !position.startsWith("p") || position.startsWith("p" + partition + ":");
  }

  boolean needsGroup() {
    return is(FetchFrom.FETCH_FROM_AFTER_SEQUENCE) || is(FetchFrom.FETCH_FROM_LAST_MESSAGES);
  }

  private static FetchRequest.Builder from(FetchFrom kind) {
    return FetchRequest.newBuilder().setFrom(kind);
  }

  private static long checked(long number) {
    Checks.requireArgument(
        number >= 0 && number <= Checks.NUMBER_MAX, "%d is out of range", number);
    return number;
  }
}
