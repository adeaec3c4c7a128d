// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#describeCaller}. */
public final class DescribeCallerResult {
  private final seriatim.proto.v1.DescribeCallerResponse wire;

  DescribeCallerResult(seriatim.proto.v1.DescribeCallerResponse wire) {
    this.wire = wire;
  }

  /** Empty: the node is not secured, so everybody may do everything. */
  public String name() {
    return wire.getName();
  }

  /** The grants. */
  public List<String> grants() {
    return List.copyOf(wire.getGrantsList());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DescribeCallerResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("DescribeCallerResult", wire);
  }
}
