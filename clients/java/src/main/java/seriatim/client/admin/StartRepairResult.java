// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#startRepair}. */
public final class StartRepairResult {
  private final seriatim.proto.v1.StartRepairResponse wire;

  StartRepairResult(seriatim.proto.v1.StartRepairResponse wire) {
    this.wire = wire;
  }

  /** The repair. */
  public RepairInfo repair() {
    return new RepairInfo(wire.getRepair());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof StartRepairResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("StartRepairResult", wire);
  }
}
