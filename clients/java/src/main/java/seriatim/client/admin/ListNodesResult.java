// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listNodes}. */
public final class ListNodesResult {
  private final seriatim.proto.v1.ListNodesResponse wire;

  ListNodesResult(seriatim.proto.v1.ListNodesResponse wire) {
    this.wire = wire;
  }

  /** Sorted by id. */
  public List<NodeDetails> nodes() {
    return WireValues.list(wire.getNodesList(), NodeDetails::new);
  }

  /** The formats and commands that the cluster uses. */
  public int featureLevel() {
    return wire.getFeatureLevel();
  }

  /** True when no replica is relocated or filled, and none will be while the same nodes are up. */
  public boolean settled() {
    return wire.getSettled();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListNodesResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListNodesResult", wire);
  }
}
