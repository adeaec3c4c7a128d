// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#recoverCluster}. */
public final class RecoverClusterResult {
  private final seriatim.proto.v1.RecoverClusterResponse wire;

  RecoverClusterResult(seriatim.proto.v1.RecoverClusterResponse wire) {
    this.wire = wire;
  }

  /** The shards that had no majority. */
  public List<RecoveredShardInfo> shards() {
    return WireValues.list(wire.getShardsList(), RecoveredShardInfo::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RecoverClusterResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("RecoverClusterResult", wire);
  }
}
