// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#listParkedGroups}. Each has a default. */
public final class ListParkedGroupsOptions {
  private final seriatim.proto.v1.ListParkedGroupsRequest.Builder wire;

  /** Begins with the defaults. */
  public ListParkedGroupsOptions() {
    wire = seriatim.proto.v1.ListParkedGroupsRequest.newBuilder();
  }

  /** Only groups with this cause: the id of a Cause. Unset or {@code all}: any cause. */
  public ListParkedGroupsOptions cause(String value) {
    wire.setCause(WireValues.name(value));
    return this;
  }

  /** Only groups whose names begin with this text; empty: all. */
  public ListParkedGroupsOptions prefix(String value) {
    wire.setPrefix(WireValues.text(value));
    return this;
  }

  /**
   * Only groups whose names sort after this one, by UTF-16 code units; empty: all. To get the next
   * page, give the last name of the previous page. A page with fewer than {@code limit} named
   * groups is the last one.
   */
  public ListParkedGroupsOptions after(String value) {
    wire.setAfter(WireValues.text(value));
    return this;
  }

  /**
   * Only this many groups, the first by name; up to 1,000. 0: no limit. The groups with the empty
   * name come first, and do not count.
   */
  public ListParkedGroupsOptions limit(int value) {
    wire.setLimit(WireValues.number(value));
    return this;
  }

  seriatim.proto.v1.ListParkedGroupsRequest.Builder toWire() {
    return wire.clone();
  }
}
