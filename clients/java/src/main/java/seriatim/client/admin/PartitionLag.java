// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Duration;
import java.util.List;

/** The partition lag. */
public final class PartitionLag {
  private final seriatim.proto.v1.PartitionLag wire;

  PartitionLag(seriatim.proto.v1.PartitionLag wire) {
    this.wire = wire;
  }

  /** The partition. */
  public int partition() {
    return wire.getPartition();
  }

  /** Stored messages that are not settled. */
  public long unsettled() {
    return wire.getUnsettled();
  }

  /** Everything below this offset is settled, except in the groups that are behind. */
  public long floor() {
    return wire.getFloor();
  }

  /** The high watermark. */
  public long highWatermark() {
    return wire.getHighWatermark();
  }

  /** Groups with unsettled messages below the floor. */
  public long groupsBehind() {
    return wire.getGroupsBehind();
  }

  /** The groups parked. */
  public long groupsParked() {
    return wire.getGroupsParked();
  }

  /** The groups held. */
  public long groupsHeld() {
    return wire.getGroupsHeld();
  }

  /** The consumers. */
  public int consumers() {
    return wire.getConsumers();
  }

  /** Age of the oldest message that is not settled; 0: there is none. */
  public Duration oldestUnsettled() {
    return Duration.ofMillis(wire.getOldestUnsettledMs());
  }

  /** Messages that retention removed before they were settled; counted since the last reset. */
  public long lost() {
    return wire.getLost();
  }

  /**
   * Stable name of the error if the partition's leader could not be asked. The numbers are then 0.
   */
  public String code() {
    return wire.getCode();
  }

  /** Names of the consumers, sorted; several may have the same. */
  public List<String> consumerNames() {
    return List.copyOf(wire.getConsumerNamesList());
  }

  /** Committed emits and timer changes that are not known to be stored at their targets. */
  public long unsent() {
    return wire.getUnsent();
  }

  /** Groups that get no lease, because one of their sends is stuck. */
  public long groupsBlocked() {
    return wire.getGroupsBlocked();
  }

  /** Groups whose head has failed, and gets another attempt without an operator. */
  public long groupsRetrying() {
    return wire.getGroupsRetrying();
  }

  /**
   * The {@code removedMessages} of the subscription's creation or last reset. They are not part of
   * {@code lost}.
   */
  public long removedBeforeStart() {
    return wire.getRemovedBeforeStart();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PartitionLag that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("PartitionLag", wire);
  }
}
