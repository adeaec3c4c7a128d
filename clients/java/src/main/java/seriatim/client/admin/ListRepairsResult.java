// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listRepairs}. */
public final class ListRepairsResult {
  private final seriatim.proto.v1.ListRepairsResponse wire;

  ListRepairsResult(seriatim.proto.v1.ListRepairsResponse wire) {
    this.wire = wire;
  }

  /** The repairs. */
  public List<RepairInfo> repairs() {
    return WireValues.list(wire.getRepairsList(), RepairInfo::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListRepairsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListRepairsResult", wire);
  }
}
