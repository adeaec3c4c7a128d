// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Duration;

/** The topic info. */
public final class TopicInfo {
  private final seriatim.proto.v1.TopicInfo wire;

  TopicInfo(seriatim.proto.v1.TopicInfo wire) {
    this.wire = wire;
  }

  /** The name. */
  public String name() {
    return wire.getName();
  }

  /** The id is never reused, even if the name is. */
  public long id() {
    return wire.getId();
  }

  /** The partitions. */
  public int partitions() {
    return wire.getPartitions();
  }

  /** The replicas. */
  public int replicas() {
    return wire.getReplicas();
  }

  /** The retention; 0: for ever. */
  public Duration retention() {
    return Duration.ofMillis(wire.getRetentionMs());
  }

  /** Bytes per partition; 0: no limit. */
  public long retentionBytes() {
    return wire.getRetentionBytes();
  }

  /** Maximum number of message groups that are awake. */
  public long groupsMax() {
    return wire.getGroupsMax();
  }

  /** The time without a new message after which a group may go to sleep or end. */
  public Duration groupTtl() {
    return Duration.ofMillis(wire.getGroupTtlMs());
  }

  /** The time between two searches for such groups. */
  public Duration cleanupInterval() {
    return Duration.ofMillis(wire.getCleanupIntervalMs());
  }

  /** True: groups move by themselves to balance the load. */
  public boolean autoBalance() {
    return wire.getAutoBalance() != 0;
  }

  /** True: timers do not fire. */
  public boolean holdTimers() {
    return wire.getHoldTimers() != 0;
  }

  /** The time for which the topic remembers ids and replies. */
  public Duration idWindow() {
    return Duration.ofMillis(wire.getIdWindowMs());
  }

  /** True: the nodes compress new batches where that saves space. */
  public boolean compress() {
    return wire.getCompress() != 0;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TopicInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("TopicInfo", wire);
  }
}
