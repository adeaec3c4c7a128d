// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The topic summary. */
public final class TopicSummary {
  private final seriatim.proto.v1.TopicSummary wire;

  TopicSummary(seriatim.proto.v1.TopicSummary wire) {
    this.wire = wire;
  }

  /** The name. */
  public String name() {
    return wire.getName();
  }

  /** The partitions. */
  public int partitions() {
    return wire.getPartitions();
  }

  /** Partitions whose leader did not answer. All figures of the topic leave them out. */
  public int silentPartitions() {
    return wire.getSilentPartitions();
  }

  /** The messages. */
  public long messages() {
    return wire.getMessages();
  }

  /** Groups that are awake. */
  public long groups() {
    return wire.getGroups();
  }

  /** Groups that sleep, as in PartitionInfo. */
  public long sleepingGroups() {
    return wire.getSleepingGroups();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TopicSummary that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("TopicSummary", wire);
  }
}
