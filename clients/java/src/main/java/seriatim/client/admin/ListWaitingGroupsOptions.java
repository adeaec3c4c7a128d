// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#listWaitingGroups}. Each has a default. */
public final class ListWaitingGroupsOptions {
  private final seriatim.proto.v1.ListWaitingGroupsRequest.Builder wire;

  /** Begins with the defaults. */
  public ListWaitingGroupsOptions() {
    wire = seriatim.proto.v1.ListWaitingGroupsRequest.newBuilder();
    wire.setWithRetrying(true);
  }

  /** Only groups to which this kind applies, even if another one counts first; UNSPECIFIED: all. */
  public ListWaitingGroupsOptions kind(WaitKind value) {
    wire.setKindValue(value.toWire());
    return this;
  }

  /** As in ListParkedGroupsRequest. */
  public ListWaitingGroupsOptions prefix(String value) {
    wire.setPrefix(WireValues.text(value));
    return this;
  }

  /** The after. */
  public ListWaitingGroupsOptions after(String value) {
    wire.setAfter(WireValues.text(value));
    return this;
  }

  /** As in ListParkedGroupsRequest, but 0 means 1,000. */
  public ListWaitingGroupsOptions limit(int value) {
    wire.setLimit(WireValues.number(value));
    return this;
  }

  /** Only parked or retrying groups with this cause, as in ListParkedGroupsRequest. */
  public ListWaitingGroupsOptions cause(String value) {
    wire.setCause(WireValues.name(value));
    return this;
  }

  seriatim.proto.v1.ListWaitingGroupsRequest.Builder toWire() {
    return wire.clone();
  }
}
