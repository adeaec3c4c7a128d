// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The partition reset. */
public final class PartitionReset {
  private final seriatim.proto.v1.PartitionReset wire;

  PartitionReset(seriatim.proto.v1.PartitionReset wire) {
    this.wire = wire;
  }

  /** The partition. */
  public int partition() {
    return wire.getPartition();
  }

  /** The floor before and after. */
  public long fromOffset() {
    return wire.getFromOffset();
  }

  /** The to offset. */
  public long toOffset() {
    return wire.getToOffset();
  }

  /** Settled messages after the new start, which are delivered again. */
  public long repeatedMessages() {
    return wire.getRepeatedMessages();
  }

  /** Unsettled messages before the new start, which are skipped. */
  public long skippedMessages() {
    return wire.getSkippedMessages();
  }

  /**
   * Messages that the start asks for, but that retention has removed already. It is an upper bound:
   * the groups and the times of removed messages are no longer known.
   */
  public long removedMessages() {
    return wire.getRemovedMessages();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PartitionReset that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("PartitionReset", wire);
  }
}
