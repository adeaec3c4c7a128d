// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listParkedGroups}. */
public final class ListParkedGroupsResult {
  private final seriatim.proto.v1.ListParkedGroupsResponse wire;

  ListParkedGroupsResult(seriatim.proto.v1.ListParkedGroupsResponse wire) {
    this.wire = wire;
  }

  /** The groups. */
  public List<ParkedGroup> groups() {
    return WireValues.list(wire.getGroupsList(), ParkedGroup::new);
  }

  /** Always true. Only clients of 0.2.0 read it. */
  public boolean filtered() {
    return wire.getFiltered();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListParkedGroupsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListParkedGroupsResult", wire);
  }
}
