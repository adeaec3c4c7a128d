// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.time.Duration;

/** One node of the cluster. */
public final class NodeDetails {
  private final seriatim.proto.v1.NodeDetails wire;

  NodeDetails(seriatim.proto.v1.NodeDetails wire) {
    this.wire = wire;
  }

  /** From 1 to 999. */
  public int id() {
    return wire.getId();
  }

  /** Where clients reach it. Empty until it has started. */
  public String address() {
    return wire.getAddress();
  }

  /** Where other nodes reach it. */
  public String peerAddress() {
    return wire.getPeerAddress();
  }

  /** True if the answering node reaches it. */
  public boolean alive() {
    return wire.getAlive();
  }

  /** "joining" (it has not started yet), "active", "draining", "drained" or "leaving". */
  public String state() {
    return wire.getState();
  }

  /** Its role in the meta shard: "leader", "voter" or "learner". */
  public String role() {
    return wire.getRole();
  }

  /** Version of its program. */
  public String version() {
    return wire.getVersion();
  }

  /** The highest level that its program knows. */
  public int featureLevel() {
    return wire.getFeatureLevel();
  }

  /** Its label, or empty. */
  public String machine() {
    return wire.getMachine();
  }

  /** Its label, or empty. */
  public String zone() {
    return wire.getZone();
  }

  /** Replicas of partitions on it, with those that are arriving or leaving. */
  public int replicas() {
    return wire.getReplicas();
  }

  /** Partitions that it leads. */
  public int ledPartitions() {
    return wire.getLedPartitions();
  }

  /** An estimate of the replicas that it will still get or give away. */
  public int movesLeft() {
    return wire.getMovesLeft();
  }

  /** How far its running relocations are. */
  public int copiedPercent() {
    return wire.getCopiedPercent();
  }

  /** An estimate from the last relocations; 0: unknown. */
  public Duration timeLeft() {
    return Duration.ofMillis(wire.getTimeLeftMs());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof NodeDetails that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("NodeDetails", wire);
  }
}
