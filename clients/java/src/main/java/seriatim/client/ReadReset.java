package seriatim.client;

import java.util.OptionalInt;

/**
 * Says that what a reader has given is no longer the stored history. Drop all that you have of the
 * group or partition. The reader goes on with the oldest stored message.
 */
public final class ReadReset {
  private final String reason;
  private final String position;
  private final OptionalInt partition;

  ReadReset(String reason, String position, OptionalInt partition) {
    this.reason = reason;
    this.position = position;
    this.partition = partition;
  }

  /**
   * Returns {@code deleted} or {@code ended} for what happened to the group, or {@code replaced},
   * as after a restore. Later releases may add reasons.
   */
  public String reason() {
    return reason;
  }

  /** Returns where the reader goes on. A reader that begins there does not get this reset. */
  public String position() {
    return position;
  }

  /** Returns the partition. It is empty if the reader follows a group over all partitions. */
  public OptionalInt partition() {
    return partition;
  }

  @Override
  public String toString() {
    return "ReadReset[reason=" + reason + ", position=" + position + "]";
  }
}
