// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#listTimers}. Each has a default. */
public final class ListTimersOptions {
  private final seriatim.proto.v1.ListTimersRequest.Builder wire;

  /** Begins with the defaults. */
  public ListTimersOptions() {
    wire = seriatim.proto.v1.ListTimersRequest.newBuilder();
  }

  /** Unset: all groups. */
  public ListTimersOptions group(String value) {
    wire.setGroup(WireValues.name(value));
    return this;
  }

  /** Maximum number of timers in the answer, up to 1,000; 0: 256, the limit of a group. */
  public ListTimersOptions limit(int value) {
    wire.setLimit(WireValues.number(value));
    return this;
  }

  seriatim.proto.v1.ListTimersRequest.Builder toWire() {
    return wire.clone();
  }
}
