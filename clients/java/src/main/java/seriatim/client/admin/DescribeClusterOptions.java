// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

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

  /**
   * With {@code nodesOnly}: gives the partitions of these topics all the same, and skips unknown
   * names. Nobody asks their leaders, so they are {@code silent} and their watermarks are 0.
   */
  public DescribeClusterOptions leadersOf(List<String> value) {
    wire.clearLeadersOf();
    wire.addAllLeadersOf(WireValues.list(value, WireValues::name));
    return this;
  }

  seriatim.proto.v1.DescribeClusterRequest.Builder toWire() {
    return wire.clone();
  }
}
