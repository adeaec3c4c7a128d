// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The result of {@link Admin#moveGroups}. */
public final class MoveGroupsResult {
  private final seriatim.proto.v1.MoveGroupsResponse wire;

  MoveGroupsResult(seriatim.proto.v1.MoveGroupsResponse wire) {
    this.wire = wire;
  }

  /**
   * How many of the groups are in the partition now. The others expired, or another request moved
   * them elsewhere.
   */
  public int movedGroups() {
    return wire.getMovedGroups();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof MoveGroupsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("MoveGroupsResult", wire);
  }
}
