// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The partition traffic. */
public final class PartitionTraffic {
  private final seriatim.proto.v1.PartitionTraffic wire;

  PartitionTraffic(seriatim.proto.v1.PartitionTraffic wire) {
    this.wire = wire;
  }

  /** The partition. */
  public int partition() {
    return wire.getPartition();
  }

  /** The bytes per second. */
  public long bytesPerSecond() {
    return wire.getBytesPerSecond();
  }

  /** The messages per second. */
  public long messagesPerSecond() {
    return wire.getMessagesPerSecond();
  }

  /**
   * The partition's load, in percent of the mean of all partitions. A message counts as much as 100
   * bytes. Groups that alone exceed the mean are left out. 0 if a partition could not be asked.
   */
  public int percentOfMean() {
    return wire.getPercentOfMean();
  }

  /**
   * Stable name of the error if the partition's leader could not be asked: NOT_READY in the first
   * 30 seconds after its start. The numbers are then 0.
   */
  public String code() {
    return wire.getCode();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PartitionTraffic that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("PartitionTraffic", wire);
  }
}
