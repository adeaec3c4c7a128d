// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The planned move. */
public final class PlannedMove {
  private final seriatim.proto.v1.PlannedMove wire;

  PlannedMove(seriatim.proto.v1.PlannedMove wire) {
    this.wire = wire;
  }

  /** The group. */
  public String group() {
    return wire.getGroup();
  }

  /** The from partition. */
  public int fromPartition() {
    return wire.getFromPartition();
  }

  /** The to partition. */
  public int toPartition() {
    return wire.getToPartition();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PlannedMove that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("PlannedMove", wire);
  }
}
