// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#listWaitingGroups}. Each has a default. */
public final class ListWaitingGroupsOptions {
  private final seriatim.proto.v1.ListWaitingGroupsRequest.Builder wire;

  /** Begins with the defaults. */
  public ListWaitingGroupsOptions() {
    wire = seriatim.proto.v1.ListWaitingGroupsRequest.newBuilder();
  }

  /** Only groups to which this kind applies, even if another one counts first; UNSPECIFIED: all. */
  public ListWaitingGroupsOptions kind(WaitKind value) {
    wire.setKindValue(value.number);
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
    wire.setLimit(value);
    return this;
  }

  /**
   * Without a {@code kind}: also list the retrying groups. Below feature level 10, some or all of
   * them can be missing.
   */
  public ListWaitingGroupsOptions withRetrying(boolean value) {
    wire.setWithRetrying(value);
    return this;
  }

  /**
   * Only parked or retrying groups with this cause, as in ListParkedGroupsRequest. Needs feature
   * level 10.
   */
  public ListWaitingGroupsOptions cause(String value) {
    wire.setCause(WireValues.text(value));
    return this;
  }

  /** Sets the kind to retrying, for which {@link WaitKind} has no constant. */
  public ListWaitingGroupsOptions onlyRetrying() {
    wire.setKind(seriatim.proto.v1.WaitKind.WAIT_KIND_RETRYING);
    return this;
  }

  seriatim.proto.v1.ListWaitingGroupsRequest.Builder toWire() {
    return wire.clone();
  }
}
