// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The replica info. */
public final class ReplicaInfo {
  private final seriatim.proto.v1.ReplicaInfo wire;

  ReplicaInfo(seriatim.proto.v1.ReplicaInfo wire) {
    this.wire = wire;
  }

  /** Node id. */
  public int node() {
    return wire.getNode();
  }

  /** Number of log entries that the leader has and this replica lacks. */
  public long behind() {
    return wire.getBehind();
  }

  /**
   * The reason, for people. Empty if the replica is in sync: at most 64 entries are on their way to
   * it. Otherwise for example "unreachable", "probing", "snapshot", "catching up", "unknown".
   */
  public String reason() {
    return wire.getReason();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ReplicaInfo that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ReplicaInfo", wire);
  }
}
