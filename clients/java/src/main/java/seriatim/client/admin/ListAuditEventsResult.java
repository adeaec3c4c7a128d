// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import java.util.List;

/** The result of {@link Admin#listAuditEvents}. */
public final class ListAuditEventsResult {
  private final seriatim.proto.v1.ListAuditEventsResponse wire;

  ListAuditEventsResult(seriatim.proto.v1.ListAuditEventsResponse wire) {
    this.wire = wire;
  }

  /** The events. */
  public List<AuditEvent> events() {
    return WireValues.list(wire.getEventsList(), AuditEvent::new);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ListAuditEventsResult that && wire.equals(that.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return WireValues.describe("ListAuditEventsResult", wire);
  }
}
