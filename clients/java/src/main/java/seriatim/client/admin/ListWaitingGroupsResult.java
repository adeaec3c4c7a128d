// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listWaitingGroups}. */
public final class ListWaitingGroupsResult {
  private final seriatim.proto.v1.ListWaitingGroupsResponse wire;

  ListWaitingGroupsResult(seriatim.proto.v1.ListWaitingGroupsResponse wire) {
    this.wire = wire;
  }

  /** The groups. */
  public List<WaitingGroup> groups() {
    return WireValues.list(wire.getGroupsList(), WaitingGroup::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListWaitingGroupsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListWaitingGroupsResult", wire);
  }
}
