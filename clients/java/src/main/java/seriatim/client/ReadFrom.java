package seriatim.client;

import java.time.Instant;
import seriatim.proto.v1.FetchFrom;
import seriatim.proto.v1.FetchRequest;

/** Where a {@link MessageReader} begins. */
public final class ReadFrom {
  /** The fields of a request that say where it begins. */
  final FetchRequest fields;

  private ReadFrom(FetchRequest.Builder fields) {
    this.fields = fields.build();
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

  /** Begins after a message. The reader needs a group, and no partition. */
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

  boolean is(FetchFrom kind) {
    return fields.getFrom() == kind;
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
