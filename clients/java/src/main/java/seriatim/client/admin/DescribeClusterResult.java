// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#describeCluster}. */
public final class DescribeClusterResult {
  private final seriatim.proto.v1.DescribeClusterResponse wire;

  DescribeClusterResult(seriatim.proto.v1.DescribeClusterResponse wire) {
    this.wire = wire;
  }

  /** Given when the cluster was formed; never changes. */
  public String clusterId() {
    return wire.getClusterId();
  }

  /** Sorted by id. */
  public List<NodeInfo> nodes() {
    return WireValues.list(wire.getNodesList(), NodeInfo::new);
  }

  /** The meta. */
  public MetaInfo meta() {
    return new MetaInfo(wire.getMeta());
  }

  /** The partitions of all topics, sorted by topic and number. */
  public List<PartitionInfo> partitions() {
    return WireValues.list(wire.getPartitionsList(), PartitionInfo::new);
  }

  /**
   * How much of the meta shard's log the answering node has applied. Of two lists of nodes, the one
   * with the higher index is newer.
   */
  public long metaIndex() {
    return wire.getMetaIndex();
  }

  /**
   * Why the answering node refuses most calls, such as the nodes that an upgrade waits for. Empty
   * if it serves.
   */
  public String notServing() {
    return wire.getNotServing();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DescribeClusterResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DescribeClusterResult", wire);
  }
}
