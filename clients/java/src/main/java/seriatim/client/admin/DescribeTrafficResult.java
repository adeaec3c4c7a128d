// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#describeTraffic}. */
public final class DescribeTrafficResult {
  private final seriatim.proto.v1.DescribeTrafficResponse wire;

  DescribeTrafficResult(seriatim.proto.v1.DescribeTrafficResponse wire) {
    this.wire = wire;
  }

  /** Sorted by number. */
  public List<PartitionTraffic> partitions() {
    return WireValues.list(wire.getPartitionsList(), PartitionTraffic::new);
  }

  /** The groups with the highest load first. */
  public List<GroupTraffic> groups() {
    return WireValues.list(wire.getGroupsList(), GroupTraffic::new);
  }

  /**
   * Moves that bring the partitions close to the mean, the most useful first, at most 1,000. Empty
   * if each partition is within 5 % of it, or if one could not be asked.
   */
  public List<PlannedMove> moves() {
    return WireValues.list(wire.getMovesList(), PlannedMove::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DescribeTrafficResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DescribeTrafficResult", wire);
  }
}
