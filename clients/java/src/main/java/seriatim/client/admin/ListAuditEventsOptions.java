// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#listAuditEvents}. Each has a default. */
public final class ListAuditEventsOptions {
  private final seriatim.proto.v1.ListAuditEventsRequest.Builder wire;

  /** Begins with the defaults. */
  public ListAuditEventsOptions() {
    wire = seriatim.proto.v1.ListAuditEventsRequest.newBuilder();
  }

  /** 0: 100. */
  public ListAuditEventsOptions limit(int value) {
    wire.setLimit(WireValues.number(value));
    return this;
  }

  /** Only events of this identity; unset: all. */
  public ListAuditEventsOptions who(String value) {
    wire.setWho(WireValues.name(value));
    return this;
  }

  /** The without actions. */
  public ListAuditEventsOptions withoutActions(boolean value) {
    wire.setWithoutActions(value);
    return this;
  }

  /** The without refusals. */
  public ListAuditEventsOptions withoutRefusals(boolean value) {
    wire.setWithoutRefusals(value);
    return this;
  }

  seriatim.proto.v1.ListAuditEventsRequest.Builder toWire() {
    return wire.clone();
  }
}
