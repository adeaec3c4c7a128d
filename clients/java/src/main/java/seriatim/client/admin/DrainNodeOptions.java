// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#drainNode}. Each has a default. */
public final class DrainNodeOptions {
  private final seriatim.proto.v1.DrainNodeRequest.Builder wire;

  /** Begins with the defaults. */
  public DrainNodeOptions() {
    wire = seriatim.proto.v1.DrainNodeRequest.newBuilder();
  }

  /** Makes the node active again. This also cancels a removal that has not ended. */
  public DrainNodeOptions cancel(boolean value) {
    wire.setCancel(value);
    return this;
  }

  seriatim.proto.v1.DrainNodeRequest.Builder toWire() {
    return wire.clone();
  }
}
