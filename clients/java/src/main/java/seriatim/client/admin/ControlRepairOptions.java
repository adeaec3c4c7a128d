// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#controlRepair}. Each has a default. */
public final class ControlRepairOptions {
  private final seriatim.proto.v1.ControlRepairRequest.Builder wire;

  /** Begins with the defaults. */
  public ControlRepairOptions() {
    wire = seriatim.proto.v1.ControlRepairRequest.newBuilder();
  }

  /** The who. */
  public ControlRepairOptions who(String value) {
    wire.setWho(WireValues.text(value));
    return this;
  }

  /** The why. */
  public ControlRepairOptions why(String value) {
    wire.setWhy(WireValues.text(value));
    return this;
  }

  seriatim.proto.v1.ControlRepairRequest.Builder toWire() {
    return wire.clone();
  }
}
