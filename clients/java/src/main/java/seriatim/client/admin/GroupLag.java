// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The group lag. */
public final class GroupLag {
  private final seriatim.proto.v1.GroupLag wire;

  GroupLag(seriatim.proto.v1.GroupLag wire) {
    this.wire = wire;
  }

  /** The group. */
  public String group() {
    return wire.getGroup();
  }

  /** The partition. */
  public int partition() {
    return wire.getPartition();
  }

  /** Messages that are not settled. */
  public long unsettled() {
    return wire.getUnsettled();
  }

  /** The state. */
  public GroupState state() {
    return GroupState.of(wire.getStateValue());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof GroupLag that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("GroupLag", wire);
  }
}
