// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** What is left of a shard. */
public final class RecoveredShardInfo {
  private final seriatim.proto.v1.RecoveredShardInfo wire;

  RecoveredShardInfo(seriatim.proto.v1.RecoveredShardInfo wire) {
    this.wire = wire;
  }

  /** Empty for the meta shard. */
  public String topic() {
    return wire.getTopic();
  }

  /** Its number in the topic. */
  public int partition() {
    return wire.getPartition();
  }

  /**
   * The node with the best replica. 0: none is left, and all messages of the partition are lost.
   */
  public int node() {
    return wire.getNode();
  }

  /** Messages below this offset are safe. Later ones may be lost. */
  public long safeOffset() {
    return wire.getSafeOffset();
  }

  /**
   * The nodes have not opened their partitions, so they don't know the offset. Only in a preview.
   */
  public boolean offsetUnknown() {
    return wire.getOffsetUnknown();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RecoveredShardInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("RecoveredShardInfo", wire);
  }
}
