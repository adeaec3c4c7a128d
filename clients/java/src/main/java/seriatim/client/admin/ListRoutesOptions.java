// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#listRoutes}. Each has a default. */
public final class ListRoutesOptions {
  private final seriatim.proto.v1.ListRoutesRequest.Builder wire;

  /** Begins with the defaults. */
  public ListRoutesOptions() {
    wire = seriatim.proto.v1.ListRoutesRequest.newBuilder();
    wire.setAnyPartition(true);
  }

  /** Only routes to this partition. The default is all partitions. */
  public ListRoutesOptions partition(int value) {
    wire.setPartition(WireValues.number(value));
    wire.setAnyPartition(false);
    return this;
  }

  /** Only groups whose names begin with this text; empty: all. */
  public ListRoutesOptions prefix(String value) {
    wire.setPrefix(WireValues.text(value));
    return this;
  }

  /** Leaves out sleeping groups. */
  public ListRoutesOptions awakeOnly(boolean value) {
    wire.setAwakeOnly(value);
    return this;
  }

  seriatim.proto.v1.ListRoutesRequest.Builder toWire() {
    return wire.clone();
  }
}
