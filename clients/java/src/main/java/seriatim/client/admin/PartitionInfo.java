// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The partition info. */
public final class PartitionInfo {
  private final seriatim.proto.v1.PartitionInfo wire;

  PartitionInfo(seriatim.proto.v1.PartitionInfo wire) {
    this.wire = wire;
  }

  /** The topic. */
  public String topic() {
    return wire.getTopic();
  }

  /** From 0. */
  public int partition() {
    return wire.getPartition();
  }

  /** Node id of the leader; 0: none known. */
  public int leader() {
    return wire.getLeader();
  }

  /** Raft term of that leader; a higher one is newer. */
  public long term() {
    return wire.getTerm();
  }

  /** Node ids of its replicas. */
  public List<Integer> replicas() {
    return List.copyOf(wire.getReplicasList());
  }

  /**
   * First offset that is not yet readable. The leader gives it or, if it can't, the answering node.
   */
  public long highWatermark() {
    return wire.getHighWatermark();
  }

  /** First offset that is still stored. It equals {@code highWatermark} if no record is stored. */
  public long lowWatermark() {
    return wire.getLowWatermark();
  }

  /** Only in DescribeTopic: how far each replica is. */
  public List<ReplicaInfo> replicaStates() {
    return WireValues.list(wire.getReplicaStatesList(), ReplicaInfo::new);
  }

  /** Groups that are awake, and whose route points here. */
  public long groups() {
    return wire.getGroups();
  }

  /**
   * True: no leader answered. The watermarks are then those of the answering node's replica, which
   * can be behind. They are 0 if that node has no replica.
   */
  public boolean silent() {
    return wire.getSilent();
  }

  /**
   * Groups that sleep in this partition; unknown if {@code silent}. The number may include up to
   * 1,024 groups that retention has just ended.
   */
  public long sleepingGroups() {
    return wire.getSleepingGroups();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PartitionInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("PartitionInfo", wire);
  }
}
