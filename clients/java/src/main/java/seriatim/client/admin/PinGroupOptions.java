// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#pinGroup}. Each has a default. */
public final class PinGroupOptions {
  private final seriatim.proto.v1.PinGroupRequest.Builder wire;

  /** Begins with the defaults. */
  public PinGroupOptions() {
    wire = seriatim.proto.v1.PinGroupRequest.newBuilder();
  }

  /** Lets the group move again, in place of pinning it. {@code partition} is ignored. */
  public PinGroupOptions unpin(boolean value) {
    wire.setUnpin(value);
    return this;
  }

  seriatim.proto.v1.PinGroupRequest.Builder toWire() {
    return wire.clone();
  }
}
