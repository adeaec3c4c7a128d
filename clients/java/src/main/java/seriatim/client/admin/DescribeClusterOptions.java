// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#describeCluster}. Each has a default. */
public final class DescribeClusterOptions {
  private final seriatim.proto.v1.DescribeClusterRequest.Builder wire;

  /** Begins with the defaults. */
  public DescribeClusterOptions() {
    wire = seriatim.proto.v1.DescribeClusterRequest.newBuilder();
  }

  /**
   * True: leave the partitions out. The node then answers from its memory and asks no other node.
   */
  public DescribeClusterOptions nodesOnly(boolean value) {
    wire.setNodesOnly(value);
    return this;
  }

  seriatim.proto.v1.DescribeClusterRequest.Builder toWire() {
    return wire.clone();
  }
}
