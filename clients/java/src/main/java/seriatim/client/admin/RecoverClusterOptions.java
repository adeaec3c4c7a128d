// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

/** The optional values of {@link Admin#recoverCluster}. Each has a default. */
public final class RecoverClusterOptions {
  private final seriatim.proto.v1.RecoverClusterRequest.Builder wire;

  /** Begins with the defaults. */
  public RecoverClusterOptions() {
    wire = seriatim.proto.v1.RecoverClusterRequest.newBuilder();
  }

  /** False: only report what would happen. */
  public RecoverClusterOptions acceptDataLoss(boolean value) {
    wire.setAcceptDataLoss(value);
    return this;
  }

  seriatim.proto.v1.RecoverClusterRequest.Builder toWire() {
    return wire.clone();
  }
}
